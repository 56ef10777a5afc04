/** Runs the seeds that the parent process sends, and replies with a verdict for each. */
import { createCampaign } from '../campaign.ts';

const play = createCampaign();

process.on('message', (seeds) => {
  void (async () => {
    // Omit the trace, which is long. Replaying the seed reproduces it.
    for (const seed of seeds as number[]) process.send?.({ ...(await play(seed)), trace: [] });
  })();
});
