# Streams from node to node.
add_library(decree_rpc_peer STATIC
  ../leader_hint.cc
  address_probe.cc
  codec.cc
  forwarder.cc
  peer_frame.cc
  peer_hello.cc
  peer_link.cc
  peer_links.cc
  peer_places.cc
  peer_service.cc
  peer_transport.cc
)
add_library(decree::rpc_peer ALIAS decree_rpc_peer)
target_link_libraries(decree_rpc_peer
  PUBLIC decree::host_port decree::rpc_loop decree::rpc_tls decree::paxos_node decree_proto)
