/** Runs the seeds that the parent process sends, and replies with a verdict for each. */
import { createPlayer } from './player.ts';
import { LIFECYCLE } from './request.ts';

const play = createPlayer(process.argv.includes(LIFECYCLE));

process.on('message', (seeds) => {
  void (async () => {
    // Omit the trace, which is long. Replaying the seed reproduces it.
    for (const seed of seeds as number[]) process.send?.({ ...(await play(seed)), trace: [] });
  })();
});
