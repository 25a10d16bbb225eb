using System.Buffers.Binary;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>What a sealed value is bound to. A row that is put in another's place does not open.</summary>
/// <param name="Tenant">Whose it is; empty for what belongs to the installation.</param>
/// <param name="Kind">What it is for, one of <see cref="SealedKind"/>.</param>
/// <param name="Id">Its name among those of its kind.</param>
/// <param name="Scope">A credential's environment; empty for the rest.</param>
/// <param name="Version">Rises with every value under the name.</param>
public sealed record SealedName(string Tenant, string Kind, string Id, string Scope, long Version)
{
    /// <summary>The name of a credential's value.</summary>
    public static SealedName OfCredential(string tenant, string id, string scope, long version) =>
        new(tenant, SealedKind.Credential, id, scope, version);

    /// <summary>The name of a key that belongs to the installation.</summary>
    public static SealedName OfInstallation(string kind, long version) => new("", kind, kind, "", version);

    /// <summary>The associated data of the seal.</summary>
    internal byte[] Associated() => Bind(Version, "cavra.sealed.v2", Tenant, Kind, Id, Scope);

    /// <summary>Every part with its length, so that no two names give the same bytes.</summary>
    internal static byte[] Bind(long version, params ReadOnlySpan<string> parts)
    {
        using var bytes = new MemoryStream();
        Span<byte> length = stackalloc byte[4];
        foreach (var part in parts)
        {
            var text = Encoding.UTF8.GetBytes(part);
            BinaryPrimitives.WriteInt32BigEndian(length, text.Length);
            bytes.Write(length);
            bytes.Write(text);
        }

        Span<byte> number = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(number, version);
        bytes.Write(number);
        return bytes.ToArray();
    }
}

/// <summary>What the database keeps sealed.</summary>
public static class SealedKind
{
    /// <summary>A credential's value.</summary>
    public const string Credential = "credential";

    /// <summary>A key that signs evidence.</summary>
    public const string EvidenceKey = "evidence_key";

    /// <summary>The public key of a Vault transit key version that has signed evidence.</summary>
    public const string TransitPublicKey = "transit_public_key";

    /// <summary>A CA that signs workers' certificates, with its key.</summary>
    public const string WorkerAuthority = "worker_ca";

    /// <summary>A tenant's CA for logins at hosts.</summary>
    public const string SshAuthority = "ssh_ca";
}
