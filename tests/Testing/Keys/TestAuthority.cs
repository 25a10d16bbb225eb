using System.Buffers.Binary;
using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Testing.Keys;

/// <summary>A worker CA in files, as an operator has one, or as earlier releases kept theirs in a data directory.</summary>
public static class TestAuthority
{
    /// <summary>Reads the folder's CA; makes it when it is absent.</summary>
    public static WorkerCertificateAuthority LoadOrCreate(DataDirectory data, TimeProvider time)
    {
        if (WorkerCertificateAuthority.LoadLegacyCa(data) is { } known) return known;
        data.EnsureCreated();
        var made = WorkerCertificateAuthority.Create(time.GetUtcNow());
        var exported = new byte[WorkerCertificateAuthority.MaxExportBytes];
        var length = made.ExportWithPrivateKey(exported);
        var key = exported[(sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(exported))..length];
        PrivateFile.WriteAtomically(data.LegacyWorkerCaKeyFile, PemEncoding.WriteString("PRIVATE KEY", key) + "\n");
        PrivateFile.WriteAtomically(data.WorkerCaCertificateFile, made.CertificatePem);
        return made;
    }
}
