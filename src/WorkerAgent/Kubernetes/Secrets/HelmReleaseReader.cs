using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes.Helm;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

/// <summary>Reads Helm's record of a release, which is compressed JSON that contains every manifest of the release.</summary>
internal static class HelmReleaseReader
{
    internal const string ReleaseKey = "release";
    private const int MaxReleaseBytes = 64 * 1024 * 1024;

    private static readonly JsonSerializerOptions ConfigOptions = new() { MaxDepth = KubernetesResponse.MaxJsonDepth };

    /// <summary>Returns the values of the Secrets that the release and its hooks define, and the secrets among its own values.</summary>
    /// <exception cref="KubernetesRefusalException">The release is too large or too deeply nested to read.</exception>
    internal static List<SecretValue> ReadSecretValues(JsonObject secret, CancellationToken cancellationToken)
    {
        var release = ReadRelease(secret);
        var manifests = string.Join("\n---\n", (release.Find("hooks") as JsonArray ?? []).Append(release).Select(part => part.FindText("manifest")));
        try
        {
            return [.. SecretValueReader.ReadManifests(manifests, cancellationToken), .. ReadGivenSecrets(release, manifests, cancellationToken)];
        }
        catch (FormatException error)
        {
            throw new KubernetesRefusalException($"Cavra cannot mask the Secrets of a Helm release: {error.Message}");
        }
    }

    /// <summary>Returns the number of the revision that the Secret records, or 0.</summary>
    internal static int ReadNumber(JsonObject secret) =>
        int.TryParse(secret.FindText("metadata", "labels", "version"), CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Returns the YAML documents of the release, without its hooks.</summary>
    internal static List<string> ListManifests(JsonObject secret, CancellationToken cancellationToken) =>
        YamlDocumentSplitter.Split(ReadRelease(secret).FindText("manifest") ?? "", cancellationToken);

    /// <summary>Names the hooks that a rollback to the release runs.</summary>
    internal static IEnumerable<string> ListRollbackHooks(JsonObject secret) =>
        from hook in ReadRelease(secret).Find("hooks") as JsonArray ?? []
        from name in hook.Find("events") as JsonArray ?? []
        where $"{name}" is "pre-rollback" or "post-rollback"
        select $"{hook.FindText("kind")}/{hook.FindText("name")} ({name})";

    /// <summary><c>helm get values</c> prints a password by itself, although its Secret may have it inside a URL or a file.</summary>
    private static IEnumerable<SecretValue> ReadGivenSecrets(JsonObject? release, string manifests, CancellationToken cancellationToken)
    {
        var rendered = new Lazy<RenderedChart>(() => new(manifests, cancellationToken));
        foreach (var value in HelmValue.ReadAll(release.Find("config")?.ToJsonString(ConfigOptions) ?? "", cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var isCandidate = HelmSecretClassifier.IsSecret(value, HelmValueUse.RenderedSecret);
            if (isCandidate && HelmSecretClassifier.IsSecret(value, rendered.Value.FindUse(value) ?? HelmValueUse.Other))
                yield return new(value.Name, Encoding.UTF8.GetBytes(value.Text));
        }
    }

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
