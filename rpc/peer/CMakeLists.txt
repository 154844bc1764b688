# Streams from node to node.
add_library(decree_rpc_peer STATIC
  address_probe.cc
  codec.cc
  forward_links.cc
  peer_frame.cc
  peer_hello.cc
  peer_link.cc
  peer_links.cc
  peer_network.cc
  peer_places.cc
  peer_service.cc
  peer_transport.cc
)
add_library(decree::rpc_peer ALIAS decree_rpc_peer)
target_link_libraries(decree_rpc_peer PUBLIC decree::host_port decree::rpc_service decree::rpc_transport)
