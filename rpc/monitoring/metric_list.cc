#include "rpc/monitoring/metric_list.h"

#include <limits>
#include <sstream>

#include <prometheus/text_serializer.h>

namespace decree::rpc {

MetricList& MetricList::Begin(const char* name, const char* help, prometheus::MetricType type) {
  prometheus::MetricFamily& family = families_.emplace_back();
  family.name = name;
  family.help = help;
  family.type = type;
  return *this;
}

prometheus::ClientMetric& MetricList::AddSample(Labels labels) {
  prometheus::ClientMetric& metric = families_.back().metric.emplace_back();
  metric.label = std::move(labels);
  return metric;
}

MetricList& MetricList::Add(const DurationHistogram& durations, Labels labels) {
  prometheus::ClientMetric::Histogram& histogram = AddSample(std::move(labels)).histogram;
  histogram.sample_sum = durations.sum_seconds();
  for (size_t i = 0; i < durations.counts().size(); ++i) {
    histogram.sample_count += durations.counts()[i];
    prometheus::ClientMetric::Bucket& bucket = histogram.bucket.emplace_back();
    bucket.cumulative_count = histogram.sample_count;
    bucket.upper_bound = i < DurationHistogram::kBoundsUs.size()
                             ? static_cast<double>(DurationHistogram::kBoundsUs[i]) / 1e6
                             : std::numeric_limits<double>::infinity();
  }
  return *this;
}

std::string MetricList::Serialize() const {
  std::ostringstream text;
  prometheus::TextSerializer().Serialize(text, families_);
  return text.str();
}

}  // namespace decree::rpc
