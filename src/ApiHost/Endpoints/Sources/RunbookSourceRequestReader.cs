using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

/// <summary>Reads the settings of a runbook repository from a JSON request body.</summary>
internal static class RunbookSourceRequestReader
{
    private const int MaxUrlLength = 1000;
    private const int MaxRefLength = 200;
    private const int MaxPathLength = 500;
    private const int MaxHostKeys = 20;
    private const int MaxHostKeyLength = 4000;
    private const int MaxSignersLength = 64 * 1024;
    private const int MaxPollIntervalSeconds = 86_400;
    private const int DefaultPollIntervalSeconds = 60;
    private const string InvalidFilePathMessage = "must be a file path relative to the repository root";

    /// <summary>An example request body for the OpenAPI document.</summary>
    public const string ExampleBody = """{"url":"https://git.example/ops/runbooks.git","ref":"main","path":"runbooks"}""";

    /// <summary>
    /// Returns the repository settings and the version that the request expects to replace. Validation errors are added to
    /// <paramref name="body"/>.
    /// </summary>
    public static (RunbookSource Source, long? Version) Read(string name, JsonBody body)
    {
        var source = new RunbookSource
        {
            Name = name,
            Url = body.ReadName(
                "url", "The repository URL: https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH", MaxUrlLength, required: true) ?? "",
            Ref = body.ReadName("ref", "The branch, tag, full ref name or full commit ID to sync, or HEAD (default: main)", MaxRefLength) ?? "main",
            Path = body.ReadString(
                "path", "The folder that contains the runbooks (default: the whole repository)", MaxPathLength)?.TrimEnd('/') ?? "",
            EverySeconds = body.ReadInt32(
                "every_seconds", "The polling interval in seconds (default: 60)", RunbookSource.MinPollIntervalSeconds, MaxPollIntervalSeconds)
                    ?? DefaultPollIntervalSeconds,
            Credential = body.ReadName("credential", "The ID of the credential for reading the repository: a token, user:token or an SSH key", 128),
            HostKeys = [.. body.ReadNameList("host_keys",
                "Trusted SSH host keys of the Git server, each in the format TYPE BASE64", MaxHostKeys, MaxHostKeyLength) ?? []],
            Signers = body.ReadString(
                "signers", "Trusted commit signers, as an OpenSSH allowed signers file or PGP public keys (default: signatures are not required)",
                    MaxSignersLength),
            Inventory = body.ReadName("inventory",
                "The path of an inventory file in the repository, in a format that 'cavra host import' supports", MaxPathLength),
            Environment = body.OneOf<TargetEnvironment>("environment",
                "The environment to assign to imported hosts that do not specify one"),
            User = body.ReadName("user", "The SSH user to assign to imported hosts that do not specify one", 256),
            KeyCredential = body.ReadName("key_credential", "The ID of the SSH key credential to assign to imported hosts that do not have one", 128),
            Adopt = body.Flag(
                "adopt", "Whether the inventory takes over hosts that were added manually or imported from another source (default: false)") ?? false,
            Policy = body.ReadName(
                "policy", "The path of the tenant's policy file in the repository. An admin must accept each change", MaxPathLength),
        };
        source = source with { HostKeys = [.. source.HostKeys.Select(NormalizeHostKey)] };
        var version = body.ReadExpectedVersion();
        if (name.Length > 0 && !RunbookSource.IsValidName(name))
            body.Fail("name",
                $"must be 1 to {RunbookSource.MaxNameLength} letters, digits, dots, dashes or underscores, starting with a letter or digit");
        var address = RepositoryAddress.ParseUrl(source.Url);
        if (source.Url.Length > 0 && address is null) body.Fail("url", RepositoryAddress.FormatErrorMessage);
        if (!RepositoryAddress.IsValidRefName(source.Ref)) body.Fail("ref", "must be the name of a branch or tag");
        if (!RepositoryAddress.IsValidFolderPath(source.Path)) body.Fail("path", "must be a folder in the repository, such as ops/runbooks");
        if (source.Inventory is { } inventory && !RepositoryAddress.IsValidFolderPath(inventory)) body.Fail("inventory", InvalidFilePathMessage);
        if (source.Policy is { } policy && !RepositoryAddress.IsValidFolderPath(policy)) body.Fail("policy", InvalidFilePathMessage);
        if (source.HostKeys.Any(key => !IsValidHostKey(key)))
            body.Fail("host_keys", "must each have the format TYPE BASE64, or be a line that ssh-keyscan prints");
        if (address is { IsSsh: true } && source.HostKeys.IsEmpty)
            body.Fail("host_keys",
                $"are required for SSH. Run `ssh-keyscan {address.Host}` and compare the keys with those that the Git server's owner publishes");
        return (source with { Signers = string.IsNullOrWhiteSpace(source.Signers) ? null : source.Signers }, version);
    }

    /// <summary>Removes the host name and the comment from a line of <c>ssh-keyscan</c> or of a public key file.</summary>
    private static string NormalizeHostKey(string line) => SshPublicKeyParser.Parse(line, out var key) is null ? key : line;

    private static bool IsValidHostKey(string key) => key.Split(' ') is [var type, var value]
        && type.Length > 0 && type.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '@' or '.')
        && System.Buffers.Text.Base64.IsValid(value) && value.Length > 0;
}
