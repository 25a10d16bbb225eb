using System.Buffers;
using System.Buffers.Text;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Credentials.Leases;

/// <summary>
/// Serializes the JSON response to a worker's credential request. Secret values are base64-encoded in locked memory and never copied to the
/// managed heap.
/// </summary>
public static class LeaseResponseSerializer
{
    /// <summary>The maximum response size in bytes, enough for a step's 16 credentials at the maximum secret size.</summary>
    public const int MaxResponseBytes = 16 * ((SecretBuffer.MaxSecretBytes * 4 / 3) + 2048);

    private const int OverheadBytes = 16 * 1024;

    /// <summary>Serializes the leases into locked memory. The caller must dispose the returned writer.</summary>
    public static SecretWriter Serialize(GrantedLeaseCollection leases)
    {
        var size = OverheadBytes + leases.Items.Sum(l => 2048 + (4 * (l.Value?.Length ?? 0) / 3));
        var target = new SecretWriter(size);
        using var json = new Utf8JsonWriter(target, new JsonWriterOptions { SkipValidation = true });
        json.WriteStartObject();
        json.WriteStartArray("leases");
        foreach (var lease in leases.Items)
            WriteLease(json, lease);
        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        return target;
    }

    /// <summary>Parses a response. The caller must wipe the input bytes and dispose the returned leases.</summary>
    /// <exception cref="JsonException">The input is not a valid lease response.</exception>
    /// <exception cref="SecretMemoryException">Memory cannot be locked.</exception>
    public static GrantedLeaseCollection Deserialize(ReadOnlySpan<byte> json)
    {
        var leases = new GrantedLeaseCollection();
        try
        {
            var reader = new Utf8JsonReader(json);
            while (reader.Read())
                if (reader.TokenType == JsonTokenType.StartObject && reader.CurrentDepth == 2)
                    leases.Add(ReadLease(ref reader));
            return leases;
        }
        catch
        {
            leases.Dispose();
            throw;
        }
    }

    private static void WriteLease(Utf8JsonWriter json, GrantedLease lease)
    {
        json.WriteStartObject();
        json.WriteString("lease_id", lease.LeaseId);
        json.WriteString("credential_id", lease.CredentialId);
        json.WriteNumber("ttl_s", lease.TtlSeconds);
        json.WriteString("source", lease.Source.ToWireName());
        json.WriteString("vault_mount", lease.VaultMount);
        json.WriteString("vault_path", lease.VaultPath);
        json.WriteString("vault_field", lease.VaultField);
        if (lease.SharingToken is { } token)
            json.WriteString("sharing_token", token);
        if (lease.Value is { } value)
            json.WriteBase64String("value", value.GetSpan());
        json.WriteEndObject();
    }

    private static GrantedLease ReadLease(ref Utf8JsonReader reader)
    {
        string? id = null, credential = null, source = null, mount = null, path = null, field = null, token = null;
        var ttl = 0;
        SecretBuffer? value = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString();
            reader.Read();
            switch (name)
            {
                case "lease_id": id = reader.GetString(); break;
                case "credential_id": credential = reader.GetString(); break;
                case "ttl_s": ttl = reader.GetInt32(); break;
                case "source": source = reader.GetString(); break;
                case "vault_mount": mount = reader.GetString(); break;
                case "vault_path": path = reader.GetString(); break;
                case "vault_field": field = reader.GetString(); break;
                case "sharing_token": token = reader.GetString(); break;
                case "value": value = ReadSecretValue(ref reader); break;
                default: reader.Skip(); break;
            }
        }

        var credentialSource = source switch
        {
            "local" => CredentialSource.Local,
            "vault_kv" => CredentialSource.VaultKv,
            "vault_database" => CredentialSource.VaultDatabase,
            _ => throw new JsonException("a credential lease has an unknown source"),
        };
        return id is null || credential is null
            ? throw new JsonException("a credential lease is missing its IDs")
            : new GrantedLease(id, credential, ttl, credentialSource, value)
            {
                VaultMount = mount,
                VaultPath = path,
                VaultField = field,
                SharingToken = token,
            };
    }

    private static SecretBuffer ReadSecretValue(ref Utf8JsonReader reader)
    {
        using var text = SecretBuffer.Create(reader.ValueSpan.Length);
        text.Truncate(reader.CopyString(text.GetSpan()));
        var value = SecretBuffer.Create(Base64.GetMaxDecodedFromUtf8Length(text.Length));
        if (Base64.DecodeFromUtf8(text.GetSpan(), value.GetSpan(), out _, out var written) != OperationStatus.Done)
        {
            value.Wipe();
            throw new JsonException("a value is not valid base64");
        }

        value.Truncate(written);
        return value;
    }
}
