using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Assurance;

/// <summary>Serializes assurance documents using <see cref="WireJson.Options"/> and source-generated metadata.</summary>
public static class AssuranceJsonSerializer
{
    private static readonly JsonSerializerOptions Options = CreateOptions();

    /// <summary>Serializes a document or a JSON node to a string.</summary>
    public static string Serialize<T>(T document) =>
        document is JsonNode node ? node.ToJsonString(Options) : JsonSerializer.Serialize(document, GetTypeInfo<T>());

    /// <summary>Converts a document to a JSON node that can be embedded in another document.</summary>
    public static JsonNode SerializeToNode<T>(T document) => JsonSerializer.SerializeToNode(document, GetTypeInfo<T>())!;

    public static T Deserialize<T>(JsonElement json) => json.Deserialize(GetTypeInfo<T>())!;

    private static JsonTypeInfo<T> GetTypeInfo<T>() => (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T));

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(WireJson.Options)
        {
            TypeInfoResolver = new RecordJsonTypeInfoResolver(AssuranceJsonContext.Default, WireJsonContext.Default),
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
        options.MakeReadOnly();
        return options;
    }
}

/// <summary>The source-generated JSON metadata for assurance documents.</summary>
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
