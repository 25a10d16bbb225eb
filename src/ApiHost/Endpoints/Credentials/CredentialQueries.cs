using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Credentials;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Credentials;

internal sealed record LeaseQuery : PageQuery
{
    [Range(1, long.MaxValue), Description("Filter by run ID")]
    public long? SessionId { get; init; }

    [Description("Filter by credential ID")]
    public string? CredentialId { get; init; }

    [Description("Set to true to list only leases that have not been confirmed as revoked")]
    public bool Gaps { get; init; }
}

internal sealed record DeleteCredentialQuery : IApiRequest
{
    [Description("Delete only the value for this environment")]
    public TargetEnvironment? Scope { get; init; }
}

internal sealed record CredentialRemovalQuery : IApiRequest
{
    [Description("Consider only this environment")]
    public TargetEnvironment? Scope { get; init; }
}

internal sealed record PutCredentialQuery : IApiRequest, IValidatableObject
{
    private const int MaxNameLength = 200;

    [Required, Description("The environment that the value applies to. Values for other environments are unchanged")]
    public TargetEnvironment Scope { get; init; }

    [Description("A capability that a worker must have to use this credential")]
    public string? Capability { get; init; }

    [Description("Where the value is stored (default: local)")]
    public CredentialSource Source { get; init; } = CredentialSource.Local;

    [Description("Vault: mount path of the secrets engine, such as secret or database")]
    public string? VaultMount { get; init; }

    [Description("Vault: secret path within the mount, or the database role")]
    public string? VaultPath { get; init; }

    [Description("Vault KV: the field to read from the secret")]
    public string? VaultField { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (!Credential.IsValidId(NamedResourceHelper.GetResourceName(validationContext.GetHttpContext())))
            errors.Fail("id", "must start with a letter or digit and contain only letters, digits, dots, "
                + $"dashes and underscores (at most {Credential.MaxIdLength} characters)");
        if (Capability is not null) CheckPathSafe("capability", Capability, errors);
        CheckVaultParameter("vault_mount", VaultMount, isUsed: Source != CredentialSource.Local, errors);
        CheckVaultParameter("vault_path", VaultPath, isUsed: Source != CredentialSource.Local, errors);
        CheckVaultParameter("vault_field", VaultField, isUsed: Source == CredentialSource.VaultKv, errors);
        return errors;
    }

    public Credential ToCredential(string id, ApiCaller caller, DateTimeOffset now) => new()
    {
        Tenant = caller.Tenant,
        CredentialId = id,
        Scope = Scope,
        Capability = Capability,
        Source = Source,
        VaultMount = VaultMount,
        VaultPath = VaultPath,
        VaultField = VaultField,
        UpdatedAt = now,
        UpdatedBy = caller.Actor.Subject,
    };

    private static void CheckVaultParameter(string name, string? text, bool isUsed, FieldErrors errors)
    {
        if (!isUsed && text is not null) errors.Fail(name, "is not supported for this credential source");
        else if (text is not null) CheckPathSafe(name, text, errors);
        else if (isUsed) errors.Fail(name, "is required for this credential source");
    }

    // The value can become part of a Vault path. Reject anything that could escape the mount or alter the Vault request.
    private static void CheckPathSafe(string name, string text, FieldErrors errors)
    {
        var isValid = text.Length is > 0 and <= MaxNameLength && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '/')
            && text.Split('/').All(part => part.Length > 0 && part.Any(c => c != '.'));
        if (isValid) return;
        errors.Fail(name, "must contain only letters, digits, dots, dashes and underscores, "
            + $"with single slashes between segments (at most {MaxNameLength} characters)");
    }
}
