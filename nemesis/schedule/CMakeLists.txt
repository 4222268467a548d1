add_library(assay-faults STATIC
  aim.c catalogue.c partition.c process.c link.c clock.c disk.c snapshot.c membership.c store.c zookeeper.c
  command.c names.c roles.c mix.c pace.c planner.c script.c script_json.c script/aim.c script/check.c effect.c failover.c follow_up.c overtime.c schedule.c
  crash/faults.c crash/place.c rounds/change.c rounds/limits.c rounds/player.c rounds/round.c
  episodes/schedule.c episodes/single.c episodes/combined.c episodes/steps.c episodes/members.c episodes/shared.c)
target_link_libraries(assay-faults PUBLIC assay-base assay-formats PkgConfig::jansson PRIVATE m)
foreach(name aim failover follow_up overtime planner roles rounds script swarm)
  assay_test(faults-${name} test/${name}_test.c LINK assay-faults)
endforeach()
assay_fuzz(schedule LINK assay-faults)
