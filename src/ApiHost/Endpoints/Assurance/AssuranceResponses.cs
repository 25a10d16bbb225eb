using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

// The grains assemble these responses from stored evidence rows. The records declare their shapes for the OpenAPI document.

/// <summary>The caller of an assurance request.</summary>
internal sealed record AssuranceActor(string Subject, string TenantId, ImmutableArray<string> Roles);

/// <summary>The result of sending a drill notification.</summary>
/// <param name="Metadata">The evidence row of the delivery; null if nothing was sent.</param>
internal sealed record DrillNotificationResponse(
    DrillScheduleView Schedule,
    NotificationPlan Plan,
    ConnectorDelivery Delivery,
    JsonObject PlanMetadata,
    JsonObject? Metadata,
    bool Success,
    string EventId,
    ImmutableArray<ConnectorRecovery> Recoveries,
    AssuranceActor Actor);

/// <summary>The result of sending an alert about the retry worker's health.</summary>
/// <param name="Metadata">The evidence row of the delivery; null if nothing was sent.</param>
internal sealed record HealthAlertResponse(
    WorkerHealth Health,
    HealthAlertPlan Plan,
    ConnectorDelivery Delivery,
    JsonObject PlanMetadata,
    JsonObject? Metadata,
    bool Success,
    string EventId,
    ImmutableArray<ConnectorRecovery> Recoveries,
    AssuranceActor Actor);

/// <summary>The result of delivering an audit package.</summary>
internal sealed record AuditDeliveryResponse(
    AuditPackage AuditPackage,
    JsonObject AuditMetadata,
    AuditDeliveryPlan DeliveryPlan,
    JsonObject PlanMetadata,
    ConnectorDelivery Delivery,
    JsonObject Metadata,
    bool Success,
    AssuranceActor Actor);

/// <summary>A recorded acknowledgement and its evidence row.</summary>
internal sealed record AcknowledgementResponse(Acknowledgement Acknowledgement, JsonObject Metadata, AssuranceActor Actor);

/// <summary>A new retry plan and its evidence row.</summary>
internal sealed record RetryPlanResponse(RetryPlan Plan, JsonObject Metadata, AssuranceActor Actor);

/// <summary>A run of the retry worker, with the result of each retry.</summary>
internal sealed record RetryWorkerResponse(
    WorkerRun Run, JsonObject Metadata, JsonObject? RetryMetadata, ImmutableArray<RetryResult> RetryResults, AssuranceActor Actor);

/// <summary>The result of one retry.</summary>
/// <param name="Skipped">The reason why nothing was sent, such as <c>dry_run</c>; otherwise null.</param>
/// <param name="Recoveries">The earlier failures that the retry resolved. It is omitted for a skipped retry.</param>
internal sealed record RetryResult(
    RetryDecision Decision,
    AuditDeliveryPlan? DeliveryPlan,
    JsonObject? PlanMetadata,
    ConnectorDelivery? Delivery,
    JsonObject? DeliveryMetadata,
    string? Skipped,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] ImmutableArray<ConnectorRecovery> Recoveries);
