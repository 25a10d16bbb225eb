using System.Security.Cryptography;

namespace Cavra.Actors.Workers;

/// <summary>
/// Lets a worker whose certificate has a new key at every start, as in a pod, keep its identity. A key in its data directory signs the
/// certificate's key, and the server binds the name to the former. The labels are not secret and are useless with another certificate.
/// </summary>
public static class WorkerVolumeProof
{
    public const string KeyLabel = "volume_key";
    public const string SignatureLabel = "volume_signature";

    /// <summary>Creates the registration labels for a certificate key, which is the SHA-256 of a public key in hex.</summary>
    public static KeyValuePair<string, string>[] CreateLabels(ECDsa volumeKey, string certificateKey) =>
    [
        new(KeyLabel, Convert.ToBase64String(volumeKey.ExportSubjectPublicKeyInfo())),
        new(SignatureLabel, Convert.ToBase64String(volumeKey.SignData(GetSignedData(certificateKey), HashAlgorithmName.SHA256))),
    ];

    /// <summary>Returns the SHA-256 of the volume's key in hex, or null unless the labels prove that it signed this certificate key.</summary>
    public static string? FindProvenKey(IReadOnlyDictionary<string, string> labels, string certificateKey)
    {
        if (!labels.TryGetValue(KeyLabel, out var publicKey) || !labels.TryGetValue(SignatureLabel, out var signature)) return null;
        try
        {
            using var key = ECDsa.Create();
            key.ImportSubjectPublicKeyInfo(Convert.FromBase64String(publicKey), out _);
            return key.VerifyData(GetSignedData(certificateKey), Convert.FromBase64String(signature), HashAlgorithmName.SHA256)
                ? Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()))
                : null;
        }
        catch (Exception e) when (e is FormatException or CryptographicException or PlatformNotSupportedException)
        {
            return null;
        }
    }

    private static byte[] GetSignedData(string certificateKey) => Encoding.UTF8.GetBytes("cavra worker volume: " + certificateKey);
}
