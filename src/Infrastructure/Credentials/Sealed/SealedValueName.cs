using System.Buffers.Binary;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>The identity that an encrypted value is bound to. A row copied to another identity fails to decrypt.</summary>
/// <param name="Tenant">The owning tenant, or empty for a value that belongs to the installation.</param>
/// <param name="Kind">The value's purpose, one of the <see cref="SealedValueKinds"/> constants.</param>
/// <param name="Id">The value's ID within its kind.</param>
/// <param name="Scope">A credential's environment, or empty for other kinds.</param>
/// <param name="Version">A number that increases with each new value.</param>
public sealed record SealedValueName(string Tenant, string Kind, string Id, string Scope, long Version)
{
    public static SealedValueName ForCredential(string tenant, string id, string scope, long version) =>
        new(tenant, SealedValueKinds.Credential, id, scope, version);

    /// <summary>Creates the name of a key that belongs to the installation instead of a tenant.</summary>
    public static SealedValueName ForInstallation(string kind, long version) => new("", kind, kind, "", version);

    /// <summary>Returns the AES-GCM associated data that binds a ciphertext to this name.</summary>
    internal byte[] GetAssociatedData() => EncodeAssociatedData(Version, "cavra.sealed.v2", Tenant, Kind, Id, Scope);

    /// <summary>Encodes each part with a length prefix, so that different names never produce the same bytes.</summary>
    internal static byte[] EncodeAssociatedData(long version, params ReadOnlySpan<string> parts)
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

/// <summary>The kinds of value that the database stores encrypted.</summary>
public static class SealedValueKinds
{
    /// <summary>A credential's value.</summary>
    public const string Credential = "credential";

    /// <summary>The URL, credentials and other settings of a notification channel.</summary>
    public const string NotificationChannel = "notification_channel";

    /// <summary>A key that signs evidence.</summary>
    public const string EvidenceKey = "evidence_key";

    /// <summary>The public key of a Vault transit key version that has signed evidence.</summary>
    public const string TransitPublicKey = "transit_public_key";

    /// <summary>The CA that signs worker certificates, including its private key.</summary>
    public const string WorkerAuthority = "worker_ca";

    /// <summary>A tenant's SSH CA, which signs certificates for logging in to hosts.</summary>
    public const string SshAuthority = "ssh_ca";

    /// <summary>A tenant's key for the secrets that steps pass to each other in shell variables.</summary>
    public const string ShellStateKey = "shell_state_key";
}
