using System.Buffers.Text;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

/// <summary>
/// Keeps the cluster's own credential from the step, which could use it without the proxy. Any other token of the same service account
/// counts as that credential. Secrets are recognized by their values, so a copy under another name is covered too.
/// </summary>
internal sealed class OwnCredentialGuard(string credential)
{
    private const string Placeholder = "***withheld by Cavra***";
    private const int MinKeyLineLength = 40;
    private static readonly string EncodedPlaceholder = Convert.ToBase64String(Encoding.UTF8.GetBytes(Placeholder));
    private readonly string? _subject = ReadSubject(credential);

    // The token, or the lines of the private key. A value is the credential if it contains all of them.
    private readonly string[] _parts = credential.Split("PRIVATE KEY-----") is [_, var key, ..]
        ? [.. key.Split('\n', StringSplitOptions.TrimEntries).Where(line => line.Length >= MinKeyLineLength)]
        : [credential];

    /// <summary>Returns whether a request would store the placeholder from an earlier response in place of the credential.</summary>
    internal static bool ContainsPlaceholder(ReadOnlySpan<byte> body) =>
        body.IndexOf(Encoding.UTF8.GetBytes(Placeholder)) >= 0 || body.IndexOf(Encoding.UTF8.GetBytes(EncodedPlaceholder)) >= 0;

    /// <exception cref="KubernetesRefusalException">The request asks for a token of the cluster's own service account.</exception>
    internal void CheckTokenRequest(KubernetesRequestInfo request)
    {
        if (request is { Group: "", Resource: "serviceaccounts", Subresource: "token" }
            && _subject == $"system:serviceaccount:{request.Namespace}:{request.Name}")
        {
            throw new KubernetesRefusalException($"a step cannot request a token for {request.Namespace}/{request.Name}, because Cavra connects to "
                + "the cluster with that service account. Use another service account");
        }
    }

    /// <summary>Removes the credential from a Secret, and returns whether the Secret contained it.</summary>
    internal bool TryWithhold(JsonObject secret)
    {
        var keys = secret.FindFields("data").FindAll(pair => IsOwn(SecretValueReader.DecodeData(pair.Value)));
        var annotations = secret.FindFields("metadata", "annotations").FindAll(pair => IsOwn(Encoding.UTF8.GetBytes(pair.Value))
            || (pair.Value.StartsWith('{') && SecretValueReader.ReadObject(ParseJson(pair.Value)).Any(value => IsOwn(value.Bytes))));
        foreach (var (key, _) in keys)
            secret["data"]![key] = EncodedPlaceholder;
        foreach (var (key, _) in annotations)
            secret["metadata"]!["annotations"]![key] = Placeholder;
        return keys.Count + annotations.Count > 0;
    }

    private static JsonNode? ParseJson(string text) => DryRunEnforcer.ParseJson(Encoding.UTF8.GetBytes(text));

    /// <summary>Returns the user that a JSON Web Token belongs to, or null if the text is not one.</summary>
    private static string? ReadSubject(string token) => token.Split('.', 4) is [_, var payload, _] && Base64Url.IsValid(payload)
        ? DryRunEnforcer.ParseJson(Base64Url.DecodeFromChars(payload)).FindText("sub")
        : null;

    private bool IsOwn(byte[] value)
    {
        var text = Encoding.UTF8.GetString(value);
        return (_parts is [{ Length: > 0 }, ..] && _parts.All(part => text.Contains(part, StringComparison.Ordinal)))
            || (_subject is not null && ReadSubject(text) == _subject);
    }
}
