<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars that "assay system fetch jgroups-raft" downloads. jars.sh sets the version. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>assay</groupId>
  <artifactId>jgroups-raft</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.jgroups</groupId>
      <artifactId>jgroups-raft</artifactId>
      <version>${tested.version}</version>
    </dependency>
  </dependencies>
</project>
