using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;

namespace Cavra.Actors.ApiHost.Endpoints.Sources;

/// <summary>The settings of a runbook repository.</summary>
internal sealed record SourceRequest : IApiRequest, IValidatableObject
{
    private const int MaxPathLength = 500;

    [Required, Name(1000), Description("The repository URL: https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH")]
    public string Url { get; init; } = "";

    [Name(200), Description("The branch, tag, full ref name or full commit ID to sync, or HEAD (default: main)")]
    public string Ref { get; init; } = "main";

    [MaxLength(MaxPathLength), Description("The folder that contains the runbooks (default: the whole repository)")]
    public string Path { get; init; } = "";

    [Range(RunbookSource.MinPollIntervalSeconds, 86_400), Description("The polling interval in seconds (default: 60)")]
    public int EverySeconds { get; init; } = 60;

    [Name(128), Description("The ID of the credential for reading the repository: a token, user:token or an SSH key")]
    public string? Credential { get; init; }

    [NameList(20, 4000), Description("Trusted SSH host keys of the Git server, each in the format TYPE BASE64")]
    public ImmutableArray<string> HostKeys { get; init; } = [];

    [MaxLength(64 * 1024)]
    [Description("Trusted commit signers, as an OpenSSH allowed signers file or PGP public keys (default: signatures are not required)")]
    public string? Signers { get; init; }

    [Name(MaxPathLength), Description("The path of an inventory file in the repository, in a format that 'cavra host import' supports")]
    public string? Inventory { get; init; }

    [Description("The environment to assign to imported hosts that do not specify one")]
    public TargetEnvironment? Environment { get; init; }

    [Name(256), Description("The SSH user to assign to imported hosts that do not specify one")]
    public string? User { get; init; }

    [Name(128), Description("The ID of the SSH key credential to assign to imported hosts that do not have one")]
    public string? KeyCredential { get; init; }

    [Description("Whether the inventory takes over hosts that were added manually or imported from another source (default: false)")]
    public bool Adopt { get; init; }

    [Name(MaxPathLength), Description("The path of the tenant's policy file in the repository. An admin must accept each change")]
    public string? Policy { get; init; }

    [ExpectedVersion]
    public long? Version { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
        RunbookSourceValidator.Validate(ToSource(NamedResourceHelper.GetResourceName(validationContext.GetHttpContext())));

    public RunbookSource ToSource(string name) => new()
    {
        Name = name,
        Url = Url,
        Ref = Ref,
        Path = Path.TrimEnd('/'),
        EverySeconds = EverySeconds,
        Credential = Credential,
        HostKeys = [.. HostKeys.Select(NormalizeHostKey)],
        Signers = string.IsNullOrWhiteSpace(Signers) ? null : Signers,
        Inventory = Inventory,
        Environment = Environment,
        User = User,
        KeyCredential = KeyCredential,
        Adopt = Adopt,
        Policy = Policy,
    };

    /// <summary>Removes the host name and the comment from a line of <c>ssh-keyscan</c> or of a public key file.</summary>
    private static string NormalizeHostKey(string line) => SshPublicKeyParser.Parse(line, out var key) is null ? key : line;
}
