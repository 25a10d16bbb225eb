using System.Diagnostics;
using System.Security.Cryptography;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Evidence.Tests.Signing;

public sealed class EvidenceKeyTests : IDisposable
{
    private readonly EvidenceFixture _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public void ImportPrivateKey_ExportedKey_ProducesValidSignatures()
    {
        var exported = new byte[LocalEvidenceKey.MaxExportBytes];

        using var imported = LocalEvidenceKey.ImportPrivateKey(exported.AsSpan(0, _given.Key.ExportPrivateKey(exported)));

        imported.KeyId.ShouldBe(_given.Key.KeyId);
        _given.Key.PublicKey.VerifySignature("evidence"u8, imported.SignData("evidence"u8)).ShouldBeTrue();
    }

    [Theory]
    [InlineData("")]
    [InlineData("not a key")]
    [InlineData("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n")]
    public void LoadLegacyKey_MalformedFile_Throws(string content)
    {
        PrivateFile.WriteAtomically(_given.Data.LegacyEvidenceKeyFile, content);
        Should.Throw<CryptographicException>(() => LocalEvidenceKey.LoadLegacyKey(_given.Data)).Message.ShouldContain("evidence.key");
    }

    [Fact]
    public void Decrypt_EncryptedByAnyRingKey_RequiresSamePurposeAndName()
    {
        using var first = new EvidenceKeyRing([LocalEvidenceKey.Create()]);
        using var both = new EvidenceKeyRing([LocalEvidenceKey.Create(), LocalEvidenceKey.Create()]);
        using var other = new EvidenceKeyRing([both.LocalKeys[1]]);
        var ciphertext = other.Encrypt("hooks", "planted"u8, "name"u8);

        both.Decrypt("hooks", ciphertext, "name"u8).ShouldBe("planted"u8.ToArray());

        Should.Throw<CryptographicException>(() => both.Decrypt("cookies", ciphertext, "name"u8));
        Should.Throw<CryptographicException>(() => both.Decrypt("hooks", ciphertext, "another"u8));
        Should.Throw<CryptographicException>(() => first.Decrypt("hooks", ciphertext, "name"u8));
    }

    [Fact]
    public void ParseAllFromPem_SeveralKeys_ReturnsAll()
    {
        using var other = LocalEvidenceKey.Create();

        EvidencePublicKey.ParseAllFromPem(_given.Key.PublicKey.Pem + "\n" + other.PublicKey.Pem).Select(k => k.KeyId)
            .ShouldBe([_given.Key.KeyId, other.KeyId]);

        Should.Throw<CryptographicException>(() => EvidencePublicKey.ParseAllFromPem("no key"));
    }

    [Fact]
    public void FromPem_UnsupportedCurve_Throws()
    {
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        Should.Throw<CryptographicException>(() => EvidencePublicKey.FromPem(other.ExportSubjectPublicKeyInfoPem()));
    }

    /// <summary>An auditor who does not trust Cavra's tools can verify the signature with openssl.</summary>
    [Fact]
    public async Task ManifestSignature_CheckedWithOpenssl_IsValid()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        foreach (var name in new[] { "manifest.json", "manifest.sig" }) File.WriteAllBytes(Path.Combine(_given.Data.Root, name), members[name]);
        File.WriteAllText(Path.Combine(_given.Data.Root, "key.pem"), _given.Key.PublicKey.Pem);
        using var openssl = Process.Start(
            new ProcessStartInfo("openssl", ["dgst", "-sha256", "-verify", "key.pem", "-signature", "manifest.sig", "manifest.json"])
            {
                WorkingDirectory = _given.Data.Root,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;
        (await openssl.StandardOutput.ReadToEndAsync()).ShouldContain("Verified OK");
    }
}
