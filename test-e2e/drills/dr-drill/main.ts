/**
 * `make dr-drill`: loses a second kind cluster under load, promotes its standby in the local cluster, and lets the old
 * site return. Prints one JSON line. See docs/operations/disaster-recovery.md.
 */
import { during } from '../../../cli/screen/screen.ts';
import { startBucket } from '../../fixtures/bucket.ts';
import { CampaignEnvironment } from '../../fixtures/campaign-environment.ts';
import { runDrill } from './drill.ts';
import { createPrimaryCluster } from './primary-cluster.ts';
import { NAMESPACE, Site } from './site.ts';

const RPO_SECONDS = 10;
const RTO_SECONDS = 60;

class StandbyCluster extends CampaignEnvironment {
  static async prepare(): Promise<StandbyCluster> {
    return new StandbyCluster(await CampaignEnvironment.parts(NAMESPACE));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.clear('seqc,ob');
  }
}

await using cleanUp = new AsyncDisposableStack();
const local = cleanUp.use(await StandbyCluster.prepare());
const { screen } = local;
const bucket = cleanUp.adopt(await during(screen, 'S3 server', startBucket), (started) => started.stop());
const primary = await during(screen, 'primary cluster', (step) => createPrimaryCluster(cleanUp, step));
const result = await runDrill({ screen, bucket, primary, standby: new Site(local) });
console.log(JSON.stringify(result));
const isCorrect =
  result.oldSiteFenced &&
  result.secondPromotionRefused &&
  result.duplicateNumbers + result.duplicateOrders + result.lostAfterPromotion === 0;
process.exitCode = isCorrect && result.rpoSeconds <= RPO_SECONDS && result.rtoSeconds <= RTO_SECONDS ? 0 : 1;
