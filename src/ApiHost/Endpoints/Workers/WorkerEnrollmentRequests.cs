using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Workers;

internal abstract record NewWorkerRequest : IApiRequest
{
    [Required, Name(WorkerCertificateAuthority.MaxWorkerIdLength), Description("The ID of the new worker")]
    public string WorkerId { get; init; } = "";

    protected FieldErrors CheckWorkerId()
    {
        var errors = new FieldErrors();
        if (WorkerId.Length > 0 && !WorkerCertificateAuthority.IsValidWorkerId(WorkerId))
            errors.Fail("worker_id", "must start with a letter or digit and contain only letters, digits, dots, dashes and underscores");
        return errors;
    }
}

internal sealed record WorkerTokenRequest : NewWorkerRequest, IValidatableObject
{
    private const int MaxTextLength = 300;

    [Required, MaxLength(3), Description("The environments that the worker can serve")]
    public TargetEnvironment[]? Environments { get; init; }

    [MaxLength(MaxTextLength), Description("The policy that the worker enforces: local (default), team or accepted")]
    public string Policy { get; init; } = WorkerJoinGrant.DefaultPolicy;

    [MaxLength(MaxTextLength), Description("The tenant that the worker serves. It must be the caller's")]
    public string? Tenant { get; init; }

    [MaxLength(MaxTextLength), Description("The URL at which the worker reaches the worker port (default: the server's name)")]
    public string? WorkerUrl { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = CheckWorkerId();
        var caller = ApiCaller.From(validationContext.GetHttpContext());
        if (Environments is []) errors.Fail("environments", "must contain at least one environment");
        if (Policy is not (WorkerJoinGrant.DefaultPolicy or "team" or "accepted")) errors.Fail("policy", "must be local, team or accepted");
        if (Tenant is not null && Tenant != caller.Tenant.Value) errors.Fail("tenant", "must be your own tenant");
        if (WorkerUrl is not null && ParseWorkerUrl() is null) errors.Fail("worker_url", "must be an https URL without a path");
        return errors;
    }

    public Uri? ParseWorkerUrl() => WorkerUrl is null ? null : WorkerJoinToken.ParseWorkerUrl(WorkerUrl);
}

internal sealed record WorkerEnrollmentRequest : NewWorkerRequest, IValidatableObject
{
    [Required, MaxLength(1000), Description("The worker's ECDSA P-256 public key, in PEM format")]
    public string PublicKey { get; init; } = "";

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = CheckWorkerId();
        if (PublicKey.Length > 0 && !IsP256PublicKey(PublicKey))
            errors.Fail("public_key", "must be an ECDSA P-256 public key in PEM format (BEGIN PUBLIC KEY)");
        return errors;
    }

    private static bool IsP256PublicKey(string pem)
    {
        if (!pem.TrimStart().StartsWith("-----BEGIN PUBLIC KEY-----", StringComparison.Ordinal)) return false;
        using var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(pem);
            return key.ExportParameters(includePrivateParameters: false).Curve.Oid?.Value == ECCurve.NamedCurves.nistP256.Oid.Value;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            return false;
        }
    }
}
