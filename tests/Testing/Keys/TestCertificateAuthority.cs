using System.Buffers.Binary;
using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Testing.Keys;

/// <summary>Creates a file-based worker CA, as an operator supplies one or as earlier releases stored one in the data directory.</summary>
public static class TestCertificateAuthority
{
    /// <summary>Loads the CA from the data directory, or creates it if there is none.</summary>
    public static WorkerCertificateAuthority LoadOrCreate(DataDirectory data, TimeProvider time)
    {
        if (WorkerCertificateAuthority.LoadLegacyCa(data) is { } existing) return existing;
        data.EnsureCreated();
        var authority = WorkerCertificateAuthority.Create(time.GetUtcNow());
        var exported = new byte[WorkerCertificateAuthority.MaxExportBytes];
        var length = authority.ExportWithPrivateKey(exported);
        var key = exported[(sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(exported))..length];
        PrivateFile.WriteAtomically(data.LegacyWorkerCaKeyFile, PemEncoding.WriteString("PRIVATE KEY", key) + "\n");
        PrivateFile.WriteAtomically(data.WorkerCaCertificateFile, authority.CertificatePem);
        return authority;
    }
}
