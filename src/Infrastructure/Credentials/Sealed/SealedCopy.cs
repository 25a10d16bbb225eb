using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>A sealed row beside the key file that opens it, for commands on a host's machine that have no access to the database.</summary>
public static class SealedCopy
{
    /// <summary>Writes the copy, mode 0600.</summary>
    /// <param name="path">Where to.</param>
    /// <param name="row">What to copy.</param>
    /// <param name="keyFile">Where the key file lies; null when it lies in the data directory, which may be moved.</param>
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

        PrivateFile.Write(path, System.Text.Encoding.UTF8.GetString(buffer.ToArray()) + "\n");
    }

    /// <summary>Opens a copy into locked memory, which the caller wipes.</summary>
    /// <param name="path">Where it lies.</param>
    /// <param name="keyFile">The data directory's key file.</param>
    /// <exception cref="SealedValueException">The file is damaged, or the key file is missing or another one.</exception>
    public static SecretBuffer Open(string path, string keyFile)
    {
        try
        {
            using var json = JsonDocument.Parse(File.ReadAllText(path));
            var copy = json.RootElement;
            var name = SealedName.OfInstallation(copy.GetProperty("kind").GetString()!, copy.GetProperty("version").GetInt64());
            using var key = new InstallationKey(copy.GetProperty("key_file").GetString() ?? keyFile, isGiven: true);
            return key.Open(new(name, copy.GetProperty("key_id").GetString()!, copy.GetProperty("content").GetBytesFromBase64()));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException or ArgumentNullException)
        {
            throw new SealedValueException("sealed_value_damaged", $"{path} is damaged. The server recreates it at startup", e);
        }
    }
}
