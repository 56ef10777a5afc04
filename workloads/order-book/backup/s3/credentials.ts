import { fromHttp } from '@aws-sdk/credential-provider-http';
import { fromTokenFile } from '@aws-sdk/credential-provider-web-identity';
import { backupSecretFiles } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { parseKnownFiles } from '@smithy/core/config';
import { errors } from '../../errors.ts';
import { createAgent } from '../cloud/proxy.ts';
import { readSecret } from '../secrets.ts';

// Each source of S3 credentials is selected explicitly. The AWS SDK's default provider chain is never used, because it
// ends at the EC2 instance metadata service and would give the author of an OrderBook the IAM role of the node.

interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  readonly expiration?: Date;
}

export type CredentialSource = () => Promise<Credentials>;
export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The lifetime assigned to credentials that are read from files. The AWS SDK refreshes credentials five minutes before
 * they expire, so it reads the files again after one minute.
 */
const FILE_LIFETIME_MS = 360_000;
const IDENTITY_TIMEOUT_MS = 5_000;

/** Static or temporary keys from the mounted Secret. */
export function secretCredentials(directory: string | undefined): CredentialSource {
  return async () => {
    const accessKeyId = await readSecret(directory, backupSecretFiles.accessKeyId);
    const secretAccessKey = await readSecret(directory, backupSecretFiles.secretAccessKey);
    const sessionToken = await readSecret(directory, backupSecretFiles.sessionToken);
    if (accessKeyId === undefined || secretAccessKey === undefined) {
      const message =
        'The Secret of the backup target has no S3 credentials. Add the keys sluice.dev_backup-access-key-id and sluice.dev_backup-secret-access-key.';
      throw new CodedError(errors.backupSecret, message);
    }
    const expiration = new Date(Date.now() + FILE_LIFETIME_MS);
    return { accessKeyId, secretAccessKey, expiration, ...(sessionToken !== undefined && { sessionToken }) };
  };
}

/** IAM roles for service accounts (a web identity token), or else EKS Pod Identity (container credentials). */
export function podIdentityCredentials(env: Environment, region: string): CredentialSource {
  return async () => {
    try {
      return await identityProvider(env, region)();
    } catch (error) {
      const message = `Cannot get S3 credentials from the pod identity: ${(error as Error).message.replace(/\.$/, '')}. Check the role of the pod's ServiceAccount, and then recreate the pod.`;
      throw new CodedError(errors.backupSecret, message, { cause: error });
    }
  };
}

function identityProvider(env: Environment, region: string): CredentialSource {
  const { AWS_WEB_IDENTITY_TOKEN_FILE: webIdentityTokenFile, AWS_ROLE_ARN: roleArn } = env;
  if (webIdentityTokenFile && roleArn) {
    return fromTokenFile({
      webIdentityTokenFile,
      roleArn,
      roleSessionName: env.AWS_ROLE_SESSION_NAME || 'sluice-backup',
      clientConfig: {
        region: env.AWS_REGION || region,
        defaultsMode: 'legacy',
        ...(env.AWS_ENDPOINT_URL_STS && { endpoint: env.AWS_ENDPOINT_URL_STS }),
        requestHandler: {
          requestTimeout: IDENTITY_TIMEOUT_MS,
          throwOnRequestTimeout: true,
          httpsAgent: createAgent('https:', { env }),
        },
      },
    });
  }
  const { AWS_CONTAINER_CREDENTIALS_FULL_URI: uri, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: tokenFile } = env;
  if (!uri) {
    throw new Error(
      'neither AWS_WEB_IDENTITY_TOKEN_FILE with AWS_ROLE_ARN nor AWS_CONTAINER_CREDENTIALS_FULL_URI is set',
    );
  }
  return fromHttp({
    awsContainerCredentialsFullUri: uri,
    awsContainerCredentialsRelativeUri: '',
    ...(tokenFile && { awsContainerAuthorizationTokenFile: tokenFile }),
    timeout: IDENTITY_TIMEOUT_MS,
    maxRetries: 0,
  });
}

/** For a user's shell: the keys in the AWS_* variables, or else those of the profile in the shared AWS files. */
export function userCredentials(env: Environment): CredentialSource {
  return async () => {
    const profile = env.AWS_ACCESS_KEY_ID ? undefined : await userProfile(env);
    const accessKeyId = profile === undefined ? env.AWS_ACCESS_KEY_ID : profile.aws_access_key_id;
    const secretAccessKey = profile === undefined ? env.AWS_SECRET_ACCESS_KEY : profile.aws_secret_access_key;
    const sessionToken = profile === undefined ? env.AWS_SESSION_TOKEN : profile.aws_session_token;
    if (accessKeyId && secretAccessKey) return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
    const message =
      'No S3 credentials were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE to a profile with keys. For SSO or a role, run: eval "$(aws configure export-credentials --format env)"';
    throw new CodedError(errors.backupSecret, message);
  };
}

/** The settings of the selected profile in the shared AWS files. */
export async function userProfile(env: Environment): Promise<Environment> {
  const profiles = await parseKnownFiles({
    ignoreCache: true,
    ...(env.AWS_SHARED_CREDENTIALS_FILE && { filepath: env.AWS_SHARED_CREDENTIALS_FILE }),
    ...(env.AWS_CONFIG_FILE && { configFilepath: env.AWS_CONFIG_FILE }),
  });
  return profiles[env.AWS_PROFILE || 'default'] ?? {};
}
