using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.ApiHost.Hosting;

/// <summary>Where credentials' values are when they are in Vault. Workers read the same names.</summary>
internal static class VaultSettings
{
    private static readonly Setting[] Login =
    [
        new("VAULT:AUTH_MOUNT", "", "text", "Mount of the auth method. Default: the method's name."),
        new("VAULT:ROLE_ID", "", "text", "approle: the role id."),
        new("VAULT:SECRET_ID_FILE", "", "a path", "approle: file of the secret id, read at every login. Mode 0600."),
        new("VAULT:ROLE", "", "text", "kubernetes, jwt, aws: the role. cert: the certificate's name in Vault, optional."),
        new("VAULT:JWT_FILE", "", "a path", "jwt, kubernetes: file of the token, read at every login. Default for kubernetes: the pod's token."),
        new("VAULT:CLIENT_CERT_FILE", "", "a path", "cert: PEM file of the client certificate and its chain, read at every login."),
        new("VAULT:CLIENT_KEY_FILE", "", "a path", "cert: PEM file of its private key."),
        new("VAULT:LOGIN_PATH", "", "text", "endpoint: path below v1/, e.g. auth/azure/login."),
        new("VAULT:LOGIN_FILE", "", "a path", "endpoint: file of the JSON body, read at every login."),
    ];

    /// <summary>All of them, in the order of the docs.</summary>
    public static IReadOnlyList<Setting> All { get; } =
    [
        new(
            "VAULT:ADDRESS",
            "",
            "an https address, several separated by commas; http on loopback only",
            "Vault (docs/guides/vault.md). Default: the sealed store. Workers read the VAULT options too."
        ),
        new("VAULT:CLUSTER", "default", "text", "Its name in metrics and ledger."),
        new("VAULT:NAMESPACE", "", "text", "Namespace (Vault Enterprise)."),
        new("VAULT:CA_FILE", "", "a path", "PEM of the CA of its certificate. Default: the machine's."),
        new("VAULT:TIMEOUT", "10s", "1s to 60s", "Time for one call."),
        new("VAULT:AUTH", "approle", "approle, kubernetes, jwt, cert, aws or endpoint", "The worker's auth method."),
        .. Login,
        new("VAULT:AWS_STS_ENDPOINT", "", "an https address", "aws: the STS endpoint that Vault uses. Required."),
        new("VAULT:AWS_REGION", "", "text", "aws: the signing region. Default: the one in the STS endpoint's name, or us-east-1."),
        new("VAULT:AWS_SERVER_ID", "", "text", "aws: the auth method's `iam_server_id_header_value`."),
        new("VAULT:AWS_CONTAINER_ENDPOINT", "", "an address", "aws: the ECS credential endpoint. Default: not used."),
        new("VAULT:AWS_METADATA_ENDPOINT", "", "an address", "aws: the EC2 instance metadata service. Default: not used."),
        new(
            "VAULT:SERVER:AUTH",
            "",
            "approle, kubernetes, jwt, cert, aws, token or endpoint",
            "The auth method of the server's own login. Default: approle if another SERVER option is set."
        ),
        .. Login.Select(setting =>
            setting with { Key = setting.Key.Insert("VAULT:".Length, "SERVER:"), Meaning = $"Like `{setting.Variable}`, for the server's login." }),
        new("VAULT:SERVER:TOKEN_FILE", "", "a path", "token: file of the server's token, read at every call."),
        new("VAULT:REVOKER_TOKEN_FILE", "", "a path", "Server only: file of a token that revokes lost workers' leases. Default: the server's login."),
        new("VAULT:SSH_ROLE", "", "MOUNT/ROLE; {tenant} stands for the tenant", "Server only: role of Vault's SSH engine that signs certificates."),
        new("VAULT:SSH_TOKEN_FILE", "", "a path", "Server only: file of a token that may use that role. Default: the server's login."),
        new("VAULT:TRANSIT_KEY", "", "MOUNT/KEY", "Server only: the ecdsa-p256 transit key that signs evidence. Default: a local key."),
    ];
}
