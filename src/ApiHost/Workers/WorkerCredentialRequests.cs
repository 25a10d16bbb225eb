using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>Identifies the step attempt that credentials are leased for.</summary>
internal record LeaseRequest : IApiRequest
{
    [Required, Range(1, long.MaxValue), Description("The run ID")]
    public long SessionId { get; init; }

    [Required, Name(WorkerRequestValidator.MaxIdLength), Description("The assignment ID that the server sent with the run")]
    public string AssignmentId { get; init; } = "";

    [Required, Range(1, WorkerRequestValidator.MaxNumber), Description("The step's number in the run")]
    public int StepNumber { get; init; }

    [Required, Range(1, WorkerRequestValidator.MaxNumber), Description("The attempt number of the step, starting at 1")]
    public int Attempt { get; init; }

    [Description("Whether the request is for the step's rollback")]
    public bool IsRollback { get; init; }

    [Range(0, CredentialRun.MaxLostLeases), Description("How many leases of this attempt were lost in an outage")]
    public int LostLeases { get; init; }

    public CredentialRun ToStepAttempt() => new()
    {
        SessionId = new(SessionId),
        AssignmentId = new(AssignmentId),
        StepNumber = StepNumber,
        Attempt = Attempt,
        IsRollback = IsRollback,
        LostLeases = LostLeases,
    };
}

internal sealed record LeaseNews : LeaseRequest, IValidatableObject
{
    [Required, MaxLength(WorkerRequestValidator.MaxItems)]
    [Description("Lease status updates. In each item, 'lease_id' identifies the lease and the 'news' field contains its new status: fetching, leased, renewed, revoked, "
        + "revocation_asked, failed or unproven")]
    public ImmutableArray<JsonElement> Notes { get; init; } = [];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (!Notes.Select(ParseNote).All(WorkerRequestValidator.IsValidLeaseUpdate))
        {
            errors.Fail("notes", $"must have at most {WorkerRequestValidator.MaxItems} items, each {{lease_id, news, ttl_s, vault_cluster, vault_lease_id, "
                + $"vault_accessor, vault_request_id, fetch_ms, detail}}, and ttl_s must not exceed {CredentialLeaseService.MaxLeaseSeconds}");
        }

        return errors;
    }

    public ImmutableArray<LeaseNote> ToNotes() => [.. Notes.Select(ParseNote).OfType<LeaseNote>()];

    private static LeaseNote? ParseNote(JsonElement item)
    {
        try
        {
            return item.Deserialize(ApiJsonTypeCache<LeaseNote>.TypeInfo);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>Identifies the SSH login to certify.</summary>
[SchemaName("CertificateRequest")]
internal sealed record SshCertificateRequest : LeaseRequest, IValidatableObject
{
    [Required, MaxLength(InventoryHost.MaxNameLength), Description("The host that the command runs on")]
    public string Host { get; init; } = "";

    [Required, MaxLength(InventoryHost.MaxNameLength), Description("The host to log in to: the target host or one of its jump hosts")]
    public string Login { get; init; } = "";

    [Required, MaxLength(WorkerRequestValidator.NonceLength)]
    [Description("A random value of 32 hex digits, used in the markers that delimit the script's output")]
    public string Nonce { get; init; } = "";

    [Required, MaxLength(WorkerRequestValidator.MaxIdLength)]
    [Description("The worker's public key for this login, in the format 'ecdsa-sha2-nistp256 BASE64'")]
    public string PublicKey { get; init; } = "";

    [Description("Whether the SSH session collects the step's artifacts instead of running its command")]
    public bool Keeps { get; init; }

    [Description("Whether the SSH session runs the step's preview (dry run) instead of its command")]
    public bool Previews { get; init; }

    [Description("Whether the SSH session saves or restores the step's files and services")]
    public bool Saves { get; init; }

    [Description("Whether the SSH session repeats the failed check after an automatic rollback")]
    public bool Checks { get; init; }

    [Description("Whether the SSH session checks the files that the command installs")]
    public bool Inspects { get; init; }

    [Description("Whether the SSH session controls the step's lockout guard")]
    public bool Guards { get; init; }

    [Description("Whether the SSH session runs the command on its approved matches only")]
    public bool Limits { get; init; }

    [Description("Whether the SSH session checks that the step can be undone")]
    public bool ChecksUndo { get; init; }

    [Description("Whether the SSH session inspects an ad hoc change")]
    public bool InspectsChange { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        // Validate the nonce strictly, because it is embedded in a script that runs on the host.
        if (!WorkerRequestValidator.IsValidNonce(Nonce)) errors.Fail("nonce", $"must be {WorkerRequestValidator.NonceLength} hex digits");
        if (!SshCertificateAuthority.IsSupportedPublicKey(PublicKey)) errors.Fail("public_key", "must be a key of type ecdsa-sha2-nistp256");
        return errors;
    }

    public CertificateRequest ToCertificateRequest() => new(ToStepAttempt(), Host, Login, Nonce, PublicKey, this switch
    {
        { Keeps: true } => CertifiedCall.Files,
        { Previews: true } => CertifiedCall.Preview,
        { Saves: true } => CertifiedCall.Change,
        { Checks: true } => CertifiedCall.Check,
        { Inspects: true } => CertifiedCall.Sources,
        { Guards: true } => CertifiedCall.Guard,
        { Limits: true } => CertifiedCall.Limited,
        { ChecksUndo: true } => CertifiedCall.UndoCheck,
        { InspectsChange: true } => CertifiedCall.Inspection,
        _ => CertifiedCall.Step,
    });
}
