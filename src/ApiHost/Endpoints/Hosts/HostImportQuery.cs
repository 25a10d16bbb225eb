using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Hosts;

internal sealed record HostImportQuery : IApiRequest, IValidatableObject
{
    [Required, Description("A name for the import source. Hosts from this source that are no longer in the file are marked as missing")]
    public string Source { get; init; } = "";

    [Description("The file format (default: detected from the content)")]
    public HostFileFormat? Format { get; init; }

    [Description("The environment to assign to imported hosts that do not specify one")]
    public TargetEnvironment? Environment { get; init; }

    [Description("Maps environment names in the file to Cavra environments, such as test=staging, qa=staging")]
    public string? EnvironmentMap { get; init; }

    [Description("The SSH user to assign to imported hosts that do not specify one")]
    public string? User { get; init; }

    [Description("The ID of the SSH key credential to assign to imported hosts that do not have one")]
    public string? KeyCredential { get; init; }

    [Description("Comma-separated SSH key exchange algorithms for imported hosts that do not specify any, such as curve25519-sha256. "
        + "Use default to restore OpenSSH's default list")]
    public string? KeyExchange { get; init; }

    [Description("Set to true to let this source manage hosts that were added manually or imported from another source")]
    public bool Adopt { get; init; }

    [Description("Set to true to import the file even if it omits more than half of the hosts previously imported from this source")]
    public bool AllowMissing { get; init; }

    [Description("Set to true to report the changes without applying them")]
    public bool DryRun { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (Source.Trim().Length > HostImportOptions.MaxSourceLength || Source.Trim().Any(char.IsControl))
            errors.Fail("source", $"must be a name of 1 to {HostImportOptions.MaxSourceLength} characters");
        if (EnvironmentAliasMap.Parse(EnvironmentMap) is null)
            errors.Fail("environment_map", "must be a list of mappings such as test=staging, qa=staging");
        if (KeyExchange is not (null or SshKeyExchange.Default) && SshKeyExchange.Validate(KeyExchange) is { } problem)
            errors.Fail("key_exchange", problem);
        return errors;
    }

    public HostImportOptions ToOptions() => new(Source.Trim())
    {
        EnvironmentAliases = EnvironmentAliasMap.Parse(EnvironmentMap) ?? EnvironmentAliasMap.Default,
        Environment = Environment,
        User = User,
        KeyCredential = KeyCredential,
        KeyExchange = KeyExchange,
        Adopt = Adopt,
        AllowMissing = AllowMissing,
    };
}
