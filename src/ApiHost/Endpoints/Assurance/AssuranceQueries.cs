using System.ComponentModel;
using Cavra.Actors.ApiHost.Http.Requests;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

// These records only describe queries. AssuranceQueryReader reads them, because the assurance contract has its own rules for values.

internal abstract record AssurancePageQuery : IApiRequest
{
    [Description("Page size, from 1 to 500 (default: 50)")]
    public int? Limit { get; init; }

    [Description("Number of items to skip")]
    public int? Offset { get; init; }
}

internal abstract record AssuranceRecordQuery : AssurancePageQuery
{
    [Description("Filter by notification provider, such as slack")]
    public string? Provider { get; init; }

    [Description("Filter by record type")]
    public string? MetadataKind { get; init; }

    [Description("Filter by acknowledgement state")]
    public string? AcknowledgementState { get; init; }
}

internal sealed record DrillRecordQuery : AssuranceRecordQuery
{
    [Description("Filter by drill schedule ID")]
    public string? ScheduleId { get; init; }

    [Description("Filter deliveries by the operation that triggered them")]
    public string? ConnectorDeliverySource { get; init; }

    [Description("Filter deliveries by whether they succeeded")]
    public bool? DeliverySuccess { get; init; }

    [Description("Filter by alert level")]
    public string? AlertLevel { get; init; }

    [Description("Filter by audit package ID")]
    public string? AuditId { get; init; }

    [Description("Filter by the ID of an audit package delivery")]
    public string? DeliveryId { get; init; }

    [Description("Filter by schedule frequency")]
    public string? Cadence { get; init; }
}

internal sealed record HealthAlertQuery : AssuranceRecordQuery
{
    [Description("Filter by health report ID")]
    public string? HealthId { get; init; }

    [Description("Filter alerts by whether the notification was suppressed")]
    public bool? Suppressed { get; init; }
}

internal sealed record RetryWorkerRunQuery : AssurancePageQuery
{
    [Description("Set to true to include only dry runs, or false to include only live runs")]
    public bool? DryRun { get; init; }
}

internal sealed record HealthQuery : IApiRequest
{
    public const string IntervalDescription = "Expected interval between worker runs, in minutes (default: 30)";
    public const string StaleAgeDescription = "Number of minutes after which a retry plan is considered stale (default: 120)";

    [Description(IntervalDescription)]
    public int? ExpectedIntervalMinutes { get; init; }

    [Description(StaleAgeDescription)]
    public int? StaleMetadataMinutes { get; init; }
}
