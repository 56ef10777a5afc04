// The parts of the Kafka client that are used. This module is loaded on demand, and is a separate bundle in the images.
// Every broker since Kafka 3.1 supports these versions of the requests.

import {
  addPartitionsToTxnV3,
  Connection,
  createTopicsV7,
  describeConfigsV4,
  endTxnV3,
  fetchV13,
  findCoordinatorV3,
  initProducerIdV4,
  listOffsetsV6,
  metadataV12,
  NumericMap,
  parseBroker,
  produceV9,
} from '@platformatic/kafka';

export const library = {
  Connection,
  NumericMap,
  parseBroker,
  addPartitionsToTxn: addPartitionsToTxnV3.api.async,
  createTopics: createTopicsV7.api.async,
  describeConfigs: describeConfigsV4.api.async,
  endTxn: endTxnV3.api.async,
  fetch: fetchV13.api.async,
  findCoordinator: findCoordinatorV3.api.async,
  initProducerId: initProducerIdV4.api.async,
  listOffsets: listOffsetsV6.api.async,
  metadata: metadataV12.api.async,
  produce: produceV9.api.async,
};
