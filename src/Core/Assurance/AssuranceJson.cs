using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Assurance;

/// <summary>How assurance documents become JSON: as <see cref="WireJson.Options"/>, with generated code.</summary>
public static class AssuranceJson
{
    private static readonly JsonSerializerOptions Options = Make();

    /// <summary>A document, or a node made of documents, as text.</summary>
    public static string Text<T>(T document) =>
        document is JsonNode node ? node.ToJsonString(Options) : JsonSerializer.Serialize(document, Info<T>());

    /// <summary>A document as a node, to stand in another.</summary>
    public static JsonNode Node<T>(T document) => JsonSerializer.SerializeToNode(document, Info<T>())!;

    /// <summary>Reads a document that was kept.</summary>
    public static T Read<T>(JsonElement json) => json.Deserialize(Info<T>())!;

    private static JsonTypeInfo<T> Info<T>() => (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T));

    private static JsonSerializerOptions Make()
    {
        var options = new JsonSerializerOptions(WireJson.Options)
        {
            TypeInfoResolver = new RecordResolver(AssuranceJsonContext.Default, WireJsonContext.Default),
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
        options.MakeReadOnly();
        return options;
    }
}

/// <summary>Generated JSON code of the documents.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, Converters = [typeof(InstantJsonConverter)])]
[JsonSerializable(typeof(DrillSchedule))]
[JsonSerializable(typeof(DrillScheduleView))]
[JsonSerializable(typeof(NotificationPlan))]
[JsonSerializable(typeof(ConnectorDelivery))]
[JsonSerializable(typeof(Acknowledgement))]
[JsonSerializable(typeof(AuditPackage))]
[JsonSerializable(typeof(AuditDeliveryPlan))]
[JsonSerializable(typeof(AuditDeliveryState))]
[JsonSerializable(typeof(RetryPlan))]
[JsonSerializable(typeof(RetryDecision))]
[JsonSerializable(typeof(WorkerRun))]
[JsonSerializable(typeof(WorkerHealth))]
[JsonSerializable(typeof(HealthSummary))]
[JsonSerializable(typeof(HealthAlert))]
[JsonSerializable(typeof(AuditRoute))]
[JsonSerializable(typeof(DateTimeOffset))]
[JsonSerializable(typeof(HealthAlertPlan))]
[JsonSerializable(typeof(ConnectorRecovery))]
[JsonSerializable(typeof(HandoffState))]
[JsonSerializable(typeof(HandoffView))]
internal sealed partial class AssuranceJsonContext : JsonSerializerContext;
