using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>
/// A user's response to a notification route, a health alert or a retry. Fields that do not apply to the kind of acknowledgement are
/// omitted.
/// </summary>
public sealed record Acknowledgement
{
    /// <summary>The document's schema version.</summary>
    public required string SchemaVersion { get; init; }

    /// <summary>Always <see cref="AssuranceNames.Product"/>.</summary>
    public string Product { get; init; } = AssuranceNames.Product;

    /// <summary>The acknowledgement's ID.</summary>
    public required string AcknowledgementId { get; init; }

    /// <summary>For a notification, the ID of the drill schedule.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ScheduleId { get; init; }

    /// <summary>For a health alert, the ID of the health state.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? HealthId { get; init; }

    /// <summary>For a retry, the ID of the retry plan.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RetryPlanId { get; init; }

    /// <summary>For a notification or health alert, the ID of the plan that sent it, if specified.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PlanId { get; init; }

    /// <summary>For a retry, the ID of the delivery, if specified.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DeliveryId { get; init; }

    /// <summary>For a retry, the ID of the audit package, if specified.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AuditId { get; init; }

    /// <summary>The notification provider.</summary>
    public required string Provider { get; init; }

    /// <summary>The state that the user selected.</summary>
    public required string AcknowledgementState { get; init; }

    /// <summary>The signed-in user who acknowledged. In documents from the first release, the name that the user entered.</summary>
    public required string AcknowledgedBy { get; init; }

    /// <summary>The name that the user entered, if it differs from the signed-in user.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedAs { get; init; }

    /// <summary>The same value as <see cref="AcknowledgedBy"/>; null in documents from the first release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedSubject { get; init; }

    /// <summary>When the acknowledgement was recorded.</summary>
    public required DateTimeOffset AcknowledgedAt { get; init; }

    /// <summary>A reference to an external ticket or message.</summary>
    public required string ExternalRef { get; init; }

    /// <summary>The user's comment.</summary>
    public required string Notes { get; init; }

    /// <summary>The controls that apply to this document.</summary>
    public ImmutableArray<string> Controls { get; init; } = ["records-review-only", "carries-out-nothing"];

    /// <summary>Creates the acknowledgement document for a command.</summary>
    /// <param name="kind">The document kind: a notification, health alert or retry acknowledgement.</param>
    /// <param name="subject">The signed-in user.</param>
    public static Acknowledgement FromCommand(string kind, Acknowledge command, string subject, DateTimeOffset now)
    {
        var document = new Acknowledgement
        {
            SchemaVersion = AssuranceNames.GetSchemaVersion(kind),
            AcknowledgementId = command.Id,
            Provider = command.Provider,
            AcknowledgementState = command.State,
            AcknowledgedBy = subject,
            AcknowledgedAs = command.AcknowledgedBy == subject ? null : command.AcknowledgedBy,
            AcknowledgedSubject = subject,
            AcknowledgedAt = now,
            ExternalRef = command.ExternalRef,
            Notes = command.Notes,
        };
        return kind switch
        {
            AssuranceNames.NotificationAck => document with { ScheduleId = command.About, PlanId = command.PlanId },
            AssuranceNames.HealthAlertAck => document with { HealthId = command.About, PlanId = command.PlanId },
            _ => document with { RetryPlanId = command.About, DeliveryId = command.DeliveryId ?? "", AuditId = command.AuditId ?? "" },
        };
    }
}
