using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>
/// Converts the Protobuf <c>DeleteOptions</c> that Go clients send to JSON. The proxy forwards the JSON, so the API server gets exactly the
/// options that the proxy has seen. An unknown field is an error.
/// </summary>
internal static class DeleteOptionsProtobufReader
{
    private const int MaxFields = 16;

    /// <exception cref="KubernetesRefusalException">The body is not a <c>DeleteOptions</c> message.</exception>
    internal static JsonObject Read(ReadOnlySpan<byte> body)
    {
        if (!body.StartsWith(ProtobufCodec.Magic))
            throw CreateError();
        // The envelope is a `runtime.Unknown`: 1 is the type, 2 the message, 3 its encoding and 4 its content type.
        var envelope = ReadFields(body[ProtobufCodec.Magic.Length..]);
        if (envelope.Exists(field => field is not ({ Number: 1 or 2, Bytes: not null } or { Number: 3 or 4, Bytes: [] })))
            throw CreateError();
        var options = new JsonObject();
        foreach (var field in ReadFields(envelope.FindLast(field => field.Number == 2).Bytes))
        {
            var (name, value) = field switch
            {
                { Number: 1, Bytes: null } => ("gracePeriodSeconds", (JsonNode)field.Integer),
                { Number: 2, Bytes: not null } => ("preconditions", ReadPreconditions(field.Bytes)),
                { Number: 3, Bytes: null } => ("orphanDependents", field.Integer != 0),
                { Number: 4, Bytes: not null } => ("propagationPolicy", field.Text),
                { Number: 5, Bytes: not null } => ("dryRun", new JsonArray(field.Text)),
                { Number: 6, Bytes: null } => ("ignoreStoreReadErrorWithClusterBreakingPotential", field.Integer != 0),
                _ => throw CreateError(),
            };
            options[name] = value;
        }

        return options;
    }

    private static JsonObject ReadPreconditions(byte[] message)
    {
        var preconditions = new JsonObject();
        foreach (var field in ReadFields(message))
            preconditions[field switch { (1, _, not null) => "uid", (2, _, not null) => "resourceVersion", _ => throw CreateError() }] = field.Text;
        return preconditions;
    }

    private static List<ProtobufField> ReadFields(ReadOnlySpan<byte> message) => ProtobufCodec.ReadFields(message, MaxFields) ?? throw CreateError();

    private static KubernetesRefusalException CreateError() =>
        KubernetesRefusalException.ForBadRequest("the body of the DELETE request is not a DeleteOptions message that Cavra can read");
}
