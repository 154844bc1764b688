#pragma once
// Collects the metric families of one scrape, for prometheus-cpp to serialize.

#include <string>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>

#include "paxos/base/duration_histogram.h"

namespace decree::rpc {

class MetricList {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  // Each begins a family. It is listed even without samples, so that a scrape documents every metric.
  MetricList& Gauge(const char* name, const char* help) { return Begin(name, help, prometheus::MetricType::Gauge); }
  MetricList& Counter(const char* name, const char* help) { return Begin(name, help, prometheus::MetricType::Counter); }
  MetricList& Histogram(const char* name, const char* help) {
    return Begin(name, help, prometheus::MetricType::Histogram);
  }

  // Each adds a sample to the latest family.
  template <typename Number>
  MetricList& Add(Number value, Labels labels = {}) {
    prometheus::ClientMetric& metric = AddSample(std::move(labels));
    metric.gauge.value = metric.counter.value = static_cast<double>(value);
    return *this;
  }
  MetricList& Add(const DurationHistogram& durations, Labels labels = {});

  // In Prometheus's text format.
  std::string Serialize() const;

 private:
  MetricList& Begin(const char* name, const char* help, prometheus::MetricType type);
  prometheus::ClientMetric& AddSample(Labels labels);

  std::vector<prometheus::MetricFamily> families_;
};

}  // namespace decree::rpc
