import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { LedgerConflict, type OutsideStore } from './ledger.ts';
import { recordFrom, recordText } from './record-json.ts';

/** Files (PEM) for the connection: whom to trust, and who we are. */
export interface EtcdCertificates {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

export interface EtcdStoreOptions {
  /** `https://host:2379`, several with commas between them. Asked before each call. */
  readonly url: () => Promise<string>;
  readonly certificates: () => Promise<EtcdCertificates>;
  readonly name: string;
}

const TIMEOUT_MS = 5_000;
const LARGEST_ANSWER = 1_000_000;

interface KeyValue {
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly value: string;
}

interface Answer {
  readonly header: { readonly cluster_id: string; readonly revision: string };
  readonly kvs?: readonly KeyValue[];
  readonly succeeded?: boolean;
}

/**
 * A ledger in a key of etcd, by its JSON API, which every member serves: reads are linearizable, and a write counts when most members have it on
 * their disks.
 */
export function createEtcdStore({ url, certificates, name }: EtcdStoreOptions): OutsideStore {
  const key = base64(`/sluice/ledgers/${name}`);

  async function call(path: string, body: object, signal: AbortSignal): Promise<Answer> {
    const members = (await url()).split(',').map((member) => member.trim());
    const files = await certificates();
    let trouble: unknown;
    for (const member of members) {
      try {
        return JSON.parse(await post(new URL(path, member), files, body, signal)) as Answer;
      } catch (error) {
        // A write that took place all the same is a conflict with the next member, and is known again by its nonce.
        trouble = error;
      }
    }
    throw trouble;
  }

  /** Puts the record if the key is still at this revision; 0: if there is none. Resolves to the new one. */
  async function put(value: string, revision: string, signal: AbortSignal): Promise<string> {
    const compare = [{ key, target: 'MOD', result: 'EQUAL', mod_revision: revision }];
    const success = [{ request_put: { key, value: base64(value) } }];
    const { succeeded, header } = await call('/v3/kv/txn', { compare, success }, signal);
    if (succeeded !== true) throw new LedgerConflict(`the ledger is no longer at version ${revision}`);
    return header.revision;
  }

  return {
    async read(signal) {
      const { header, kvs = [] } = await call('/v3/kv/range', { key }, signal);
      const [found] = kvs;
      if (found === undefined) return undefined;
      const record = recordFrom(Buffer.from(found.value, 'base64').toString());
      return { id: `${header.cluster_id}-${found.create_revision}`, version: found.mod_revision, record };
    },
    async make(record, signal) {
      await put(recordText(record), '0', signal);
    },
    write: (record, over, signal) => put(recordText(record), over.version, signal),
    close: async () => undefined,
  };
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

function post(url: URL, certificates: EtcdCertificates, body: object, signal: AbortSignal): Promise<string> {
  const isSecure = url.protocol === 'https:';
  return new Promise((resolve, reject) => {
    const options = { method: 'POST', signal, timeout: TIMEOUT_MS, ...(isSecure && certificates) };
    const request = (isSecure ? requestHttps : requestHttp)(url, options, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk;
        if (text.length > LARGEST_ANSWER) request.destroy(new Error('etcd sent too much'));
      });
      response.on('error', reject).on('end', () => {
        if (response.statusCode === 200) resolve(text);
        else reject(new Error(`etcd says ${response.statusCode}: ${text.slice(0, 200)}`));
      });
    });
    request.on('timeout', () => request.destroy(new Error(`no answer of etcd in ${TIMEOUT_MS} ms`)));
    request.on('error', reject).end(JSON.stringify(body));
  });
}
