using System.Buffers.Binary;
using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Testing.Keys;

/// <summary>A worker CA in files, as an operator has one, or as earlier releases kept theirs in a data directory.</summary>
public static class TestAuthority
{
    /// <summary>Reads the folder's CA; makes it when it is absent.</summary>
    public static WorkerAuthority LoadOrCreate(DataDirectory data, TimeProvider time)
    {
        if (WorkerAuthority.Load(data) is { } known) return known;
        data.Create();
        var made = WorkerAuthority.Create(time.GetUtcNow());
        var exported = new byte[WorkerAuthority.ExportLimit];
        var length = made.Export(exported);
        var key = exported[(sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(exported))..length];
        PrivateFile.Write(data.WorkerAuthorityKey, PemEncoding.WriteString("PRIVATE KEY", key) + "\n");
        PrivateFile.Write(data.WorkerAuthorityCertificate, made.CertificatePem);
        return made;
    }
}
