using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using SigningRequest = System.Security.Cryptography.X509Certificates.CertificateRequest;

namespace Cavra.Actors.ApiHost.Workers;

internal sealed record JoinRequest : IApiRequest, IValidatableObject
{
    [MaxLength(4000), Description("A signing request for an ECDSA P-256 key, in PEM format. Without it, the token stays unused")]
    public string? CertificateRequest { get; init; }

    [Description("Whether to continue although a running worker of the tenant has the same name")]
    public bool Replace { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (CertificateRequest is not null && ReadPublicKey() is null)
            errors.Fail("certificate_request", "must be a signing request for an ECDSA P-256 key, in PEM format");
        return errors;
    }

    /// <summary>Returns the key of a signing request whose signature is valid. Its subject and extensions are ignored.</summary>
    public byte[]? ReadPublicKey()
    {
        if (CertificateRequest is null) return null;
        try
        {
            using var key = SigningRequest.LoadSigningRequestPem(CertificateRequest, HashAlgorithmName.SHA256).PublicKey.GetECDsaPublicKey();
            var isP256 = key?.ExportParameters(includePrivateParameters: false).Curve.Oid?.Value == ECCurve.NamedCurves.nistP256.Oid.Value;
            return isP256 ? key?.ExportSubjectPublicKeyInfo() : null;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException or NotSupportedException)
        {
            return null;
        }
    }
}
