using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Stores a copy of an encrypted row in a file, together with the location of its key file. Local commands on a server use it when they
/// have no database access.
/// </summary>
public static class SealedRowFile
{
    /// <summary>Writes a row to a file with mode 0600.</summary>
    /// <param name="keyFile">The path of the key file, or null if it is in the data directory, which may be moved.</param>
    public static void Write(string path, SealedRow row, string? keyFile)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, new() { Indented = true }))
        {
            json.WriteStartObject();
            json.WriteString("key_file", keyFile);
            json.WriteString("key_id", row.KeyId);
            json.WriteString("kind", row.Name.Kind);
            json.WriteNumber("version", row.Name.Version);
            json.WriteBase64String("content", row.Content);
            json.WriteEndObject();
        }

        PrivateFile.WriteAtomically(path, System.Text.Encoding.UTF8.GetString(buffer.ToArray()) + "\n");
    }

    /// <summary>Decrypts the file into locked memory, which the caller must wipe.</summary>
    /// <param name="keyFile">The key file in the data directory, used unless the file names a different one.</param>
    /// <exception cref="SealedValueException">The file is damaged, or the key file is missing or has the wrong key.</exception>
    public static SecretBuffer ReadAndDecrypt(string path, string keyFile)
    {
        try
        {
            using var json = JsonDocument.Parse(File.ReadAllText(path));
            var copy = json.RootElement;
            var name = SealedValueName.ForInstallation(copy.GetProperty("kind").GetString()!, copy.GetProperty("version").GetInt64());
            using var key = new InstallationKeyRing(copy.GetProperty("key_file").GetString() ?? keyFile, isConfigured: true);
            return key.Decrypt(new(name, copy.GetProperty("key_id").GetString()!, copy.GetProperty("content").GetBytesFromBase64()));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentNullException)
        {
            throw new SealedValueException("sealed_value_damaged", $"{path} is damaged. The server will recreate it at the next startup", e);
        }
    }
}
