using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

/// <summary>Reads the settings of a runbook repository from a JSON request body.</summary>
internal static class SourceBody
{
    private const int MaxUrl = 1000;
    private const int MaxRef = 200;
    private const int MaxPath = 500;
    private const int MostHostKeys = 20;
    private const int MaxHostKey = 4000;
    private const int MaxSigners = 64 * 1024;
    private const int MostSeconds = 86_400;
    private const int Usual = 60;
    private const string FileRule = "must be a file path relative to the repository root";

    /// <summary>An example request body for the OpenAPI document.</summary>
    public const string Example = """{"url":"https://git.example/ops/runbooks.git","ref":"main","path":"runbooks"}""";

    /// <summary>
    /// Returns the repository settings and the version that the request expects to replace. Validation errors are added to
    /// <paramref name="body"/>.
    /// </summary>
    public static (RunbookSource Source, long? Version) Read(string name, JsonBody body)
    {
        var source = new RunbookSource
        {
            Name = name,
            Url = body.Name("url", "The repository URL: https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH", MaxUrl, required: true) ?? "",
            Ref = body.Name("ref", "The branch or tag to sync (default: main)", MaxRef) ?? "main",
            Path = body.Text("path", "The folder that contains the runbooks (default: the whole repository)", MaxPath)?.TrimEnd('/') ?? "",
            EverySeconds = body.Integer(
                "every_seconds", "The polling interval in seconds (default: 60)", RunbookSource.ShortestInterval, MostSeconds) ?? Usual,
            Credential = body.Name("credential", "The ID of the credential for reading the repository: a token, user:token or an SSH key", 128),
            HostKeys = [.. body.Names("host_keys",
                "Trusted SSH host keys of the Git server, each in the format TYPE BASE64", MostHostKeys, MaxHostKey) ?? []],
            Signers = body.Text(
                "signers", "Trusted commit signers, as an OpenSSH allowed signers file or PGP public keys (default: signatures are not required)",
                    MaxSigners),
            Inventory = body.Name("inventory",
                "The path of an inventory file in the repository, in a format that 'cavra host import' supports", MaxPath),
            Environment = body.OneOf<TargetEnvironment>("environment",
                "The default environment for imported hosts whose entry does not specify an environment"),
            User = body.Name("user", "The default SSH user for imported hosts whose entry does not specify a user", 256),
            KeyCredential = body.Name("key_credential", "The SSH key credential for imported hosts that have no key credential yet", 128),
            Policy = body.Name("policy", "The path of the tenant's policy file in the repository. An admin must accept each change", MaxPath),
        };
        var version = body.Version();
        if (name.Length > 0 && !RunbookSource.IsName(name))
            body.Fail("name", $"must be 1 to {RunbookSource.MaxName} letters, digits, dots, dashes or underscores, starting with a letter or digit");
        var address = RepositoryAddress.Read(source.Url);
        if (source.Url.Length > 0 && address is null) body.Fail("url", RepositoryAddress.Rule);
        if (!RepositoryAddress.IsRef(source.Ref)) body.Fail("ref", "must be the name of a branch or tag");
        if (!RepositoryAddress.IsFolder(source.Path)) body.Fail("path", "must be a folder in the repository, such as ops/runbooks");
        if (source.Inventory is { } inventory && !RepositoryAddress.IsFolder(inventory)) body.Fail("inventory", FileRule);
        if (source.Policy is { } policy && !RepositoryAddress.IsFolder(policy)) body.Fail("policy", FileRule);
        if (source.HostKeys.Any(key => !IsHostKey(key)))
            body.Fail("host_keys", "must each have the format TYPE BASE64, as printed by ssh-keyscan but without the hostname");
        if (address is { IsSsh: true } && source.HostKeys.IsEmpty)
            body.Fail("host_keys",
                $"are required for SSH. Run `ssh-keyscan {address.Host}` and compare the keys with those that the Git server's owner publishes");
        return (source with { Signers = string.IsNullOrWhiteSpace(source.Signers) ? null : source.Signers }, version);
    }

    private static bool IsHostKey(string key) => key.Split(' ') is [var type, var value]
        && type.Length > 0 && type.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '@' or '.')
        && System.Buffers.Text.Base64.IsValid(value) && value.Length > 0;
}
