using System.Text.Json.Serialization;

namespace Cavra.Actors.Assurance;

/// <summary>What a person said of a notification's route, a health alert or a retry. Fields that its kind does not have are not written.</summary>
public sealed record Acknowledgement
{
    /// <summary>Its schema.</summary>
    public required string SchemaVersion { get; init; }

    /// <summary>Always <see cref="AssuranceNames.Product"/>.</summary>
    public string Product { get; init; } = AssuranceNames.Product;

    /// <summary>Its id.</summary>
    public required string AcknowledgementId { get; init; }

    /// <summary>Notifications: the schedule.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ScheduleId { get; init; }

    /// <summary>Health alerts: the health state.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? HealthId { get; init; }

    /// <summary>Retries: the plan.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RetryPlanId { get; init; }

    /// <summary>Notifications and alerts: the plan that told, as far as it was named.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PlanId { get; init; }

    /// <summary>Retries: the delivery, as far as it was named.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DeliveryId { get; init; }

    /// <summary>Retries: the audit package, as far as it was named.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AuditId { get; init; }

    /// <summary>The provider.</summary>
    public required string Provider { get; init; }

    /// <summary>What was said.</summary>
    public required string AcknowledgementState { get; init; }

    /// <summary>Who was signed in and said it; in those of the first release what was typed.</summary>
    public required string AcknowledgedBy { get; init; }

    /// <summary>The name that was typed, when it is another.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedAs { get; init; }

    /// <summary>The same as <see cref="AcknowledgedBy"/>; null in those of the first release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AcknowledgedSubject { get; init; }

    /// <summary>When.</summary>
    public required DateTimeOffset AcknowledgedAt { get; init; }

    /// <summary>A ticket or a message elsewhere.</summary>
    public required string ExternalRef { get; init; }

    /// <summary>Notes.</summary>
    public required string Notes { get; init; }

    /// <summary>What holds for it.</summary>
    public ImmutableArray<string> Controls { get; init; } = ["records-review-only", "carries-out-nothing"];

    /// <summary>The document of an acknowledgement.</summary>
    /// <param name="kind">One of the three kinds of acknowledgements.</param>
    /// <param name="subject">Who is signed in.</param>
    public static Acknowledgement Of(string kind, Acknowledge said, string subject, DateTimeOffset now)
    {
        var document = new Acknowledgement
        {
            SchemaVersion = AssuranceNames.Schema(kind),
            AcknowledgementId = said.Id,
            Provider = said.Provider,
            AcknowledgementState = said.State,
            AcknowledgedBy = subject,
            AcknowledgedAs = said.AcknowledgedBy == subject ? null : said.AcknowledgedBy,
            AcknowledgedSubject = subject,
            AcknowledgedAt = now,
            ExternalRef = said.ExternalRef,
            Notes = said.Notes,
        };
        return kind switch
        {
            AssuranceNames.NotificationAck => document with { ScheduleId = said.About, PlanId = said.PlanId },
            AssuranceNames.HealthAlertAck => document with { HealthId = said.About, PlanId = said.PlanId },
            _ => document with { RetryPlanId = said.About, DeliveryId = said.DeliveryId ?? "", AuditId = said.AuditId ?? "" },
        };
    }
}
