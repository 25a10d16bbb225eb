using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

/// <summary>Reads Helm's record of a release, which is compressed JSON that contains every manifest of the release.</summary>
internal static class HelmReleaseReader
{
    internal const string ReleaseKey = "release";
    private const int MaxReleaseBytes = 64 * 1024 * 1024;

    /// <summary>Returns the values of the Secrets that the release and its hooks define.</summary>
    /// <exception cref="KubernetesRefusalException">The release is too large to read.</exception>
    internal static IEnumerable<SecretValue> ReadSecretValues(JsonObject secret)
    {
        var release = ReadRelease(secret);
        return (release.Find("hooks") as JsonArray ?? []).Append(release)
            .SelectMany(part => (part.FindText("manifest") ?? "").Split("\n---"))
            .Where(document => document.Contains("Secret", StringComparison.Ordinal))
            .SelectMany(SecretValueReader.ReadYaml);
    }

    /// <summary>Names the hooks that a rollback to the release runs.</summary>
    internal static IEnumerable<string> ListRollbackHooks(JsonObject secret) =>
        from hook in ReadRelease(secret).Find("hooks") as JsonArray ?? []
        from name in hook.Find("events") as JsonArray ?? []
        where $"{name}" is "pre-rollback" or "post-rollback"
        select $"{hook.FindText("kind")}/{hook.FindText("name")} ({name})";

    private static JsonObject? ReadRelease(JsonObject secret) => Decompress(
        SecretValueReader.DecodeData(Encoding.UTF8.GetString(SecretValueReader.DecodeData(secret.FindText("data", ReleaseKey) ?? ""))));

    private static JsonObject? Decompress(byte[] compressed)
    {
        using var source = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        using var json = new MemoryStream();
        var buffer = new byte[64 * 1024];
        try
        {
            while (source.Read(buffer) is var count and > 0)
            {
                if (json.Length + count > MaxReleaseBytes)
                    throw new KubernetesRefusalException($"a Helm release is larger than {MaxReleaseBytes >> 20} MiB, so Cavra cannot mask its Secrets");
                json.Write(buffer, 0, count);
            }
        }
        catch (InvalidDataException)
        {
            return null;
        }

        return new KubernetesResponse(200, json.GetBuffer().AsMemory(0, (int)json.Length)).ParseObject();
    }
}
