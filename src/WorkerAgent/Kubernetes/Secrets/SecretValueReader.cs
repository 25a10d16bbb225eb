using System.Buffers.Text;
using System.Text.Json.Nodes;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

/// <summary>One decoded value of a Secret.</summary>
internal readonly record struct SecretValue(string Key, byte[] Bytes);

/// <summary>Finds the values in the forms in which Secrets pass through the proxy.</summary>
internal static class SecretValueReader
{
    private const string EncodedField = "data";
    private const string PlainField = "stringData";
    private static readonly string[] ValueFields = [EncodedField, PlainField];

    /// <summary>Returns a Secret's values, including the earlier ones that <c>kubectl apply</c> and similar tools keep in an annotation.</summary>
    internal static IEnumerable<SecretValue> ReadObject(JsonNode? secret) => ReadFields(secret).Concat(secret.FindFields("metadata", "annotations")
        .Where(annotation => annotation.Value.StartsWith('{'))
        .SelectMany(annotation => ReadFields(DryRunEnforcer.ParseJson(Encoding.UTF8.GetBytes(annotation.Value)))));

    /// <summary>Returns the values that a request writes to a Secret.</summary>
    internal static IEnumerable<SecretValue> ReadRequest(KubernetesRequest request, CancellationToken cancellationToken)
    {
        if (request.ContentType == DryRunEnforcer.JsonPatchType)
            return (DryRunEnforcer.ParseJson(request.Body) as JsonArray ?? []).SelectMany(ReadPatchOperation);
        if (SentObjectReader.Read(request) is { } sent)
            return ReadObject(sent);
        var isYaml = request.ContentType is DryRunEnforcer.YamlType or DryRunEnforcer.ApplyType;
        return isYaml ? ReadYaml(Encoding.UTF8.GetString(request.Body.Span), cancellationToken) : [];
    }

    /// <summary>Returns the values of the Secrets among the documents of a text.</summary>
    /// <exception cref="KubernetesRefusalException">A document is nested too deeply.</exception>
    internal static IEnumerable<SecretValue> ReadManifests(string text, CancellationToken cancellationToken) =>
        YamlDocumentSplitter.Split(text, cancellationToken)
            .Where(document => document.Contains("Secret", StringComparison.Ordinal))
            .SelectMany(document => ReadYaml(document, cancellationToken));

    /// <summary>Returns the values in one YAML document, or nothing if it is not a Secret.</summary>
    private static List<SecretValue> ReadYaml(string document, CancellationToken cancellationToken)
    {
        var values = new List<SecretValue>();
        var isSecret = true;
        // For each open mapping, the key whose value comes next. The parser's events are read in a loop, because its object model is recursive.
        var keys = new List<string?>();
        try
        {
            for (var parser = new Parser(new StringReader(document)); parser.MoveNext();)
            {
                cancellationToken.ThrowIfCancellationRequested();
                switch (parser.Current)
                {
                    // The parser's time grows with the square of the depth.
                    case MappingStart or SequenceStart when keys.Count > KubeYamlReader.MaxDepth:
                        throw KubernetesRefusalException.ForBadRequest($"the YAML is nested deeper than {KubeYamlReader.MaxDepth} levels");
                    case MappingStart or SequenceStart:
                        keys.Add(null);
                        continue;
                    case Scalar key when keys is [.., null]:
                        keys[^1] = key.Value;
                        continue;
                    case Scalar kind when keys is ["kind"]:
                        isSecret = kind.Value == "Secret";
                        break;
                    case Scalar value when keys is [EncodedField or PlainField, { } name]:
                        values.Add(Decode(keys[0]!, name, value.Value));
                        break;
                    case MappingEnd or SequenceEnd:
                        keys.RemoveAt(keys.Count - 1);
                        break;
                }

                if (keys.Count > 0 && parser.Current is not Comment)
                    keys[^1] = null;
            }
        }
        catch (Exception error) when (error is YamlException or InvalidOperationException)
        {
            // The API server rejects the document too. Its error is shortened.
        }

        return isSecret ? values : [];
    }

    /// <summary>Decodes a value of the <c>data</c> field. If the client forgot to encode it, the text itself is the secret.</summary>
    internal static byte[] DecodeData(string value) => Base64.IsValid(value) ? Convert.FromBase64String(value) : Encoding.UTF8.GetBytes(value);

    private static SecretValue Decode(string field, string key, string value) =>
        new(key, field == EncodedField ? DecodeData(value) : Encoding.UTF8.GetBytes(value));

    private static IEnumerable<SecretValue> ReadFields(JsonNode? secret) =>
        ValueFields.SelectMany(field => secret.FindFields(field).Select(pair => Decode(field, pair.Key, pair.Value)));

    private static IEnumerable<SecretValue> ReadPatchOperation(JsonNode? operation) => operation.FindText("path")?.Split('/') switch
    {
        ["", var field and (EncodedField or PlainField)] => operation.FindFields("value").Select(pair => Decode(field, pair.Key, pair.Value)),
        ["", var field and (EncodedField or PlainField), var key] => [Decode(field, key, operation.FindText("value") ?? "")],
        _ => [],
    };
}
