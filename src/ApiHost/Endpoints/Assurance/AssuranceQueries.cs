using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

internal abstract record AssurancePageQuery : IApiRequest
{
    [Range(1, 500), Description("Page size, from 1 to 500 (default: 50)")]
    public int Limit { get; init; } = 50;

    [Range(0, 10_000_000), Description("Number of items to skip")]
    public int Offset { get; init; }

    protected static ImmutableSortedDictionary<string, string> ToFieldFilters(params (string Name, string? Value)[] columns) => columns
        .Where(column => column.Value is not null)
        .ToImmutableSortedDictionary(column => column.Name, column => column.Value!, StringComparer.Ordinal);

    protected static string? FormatBoolean(bool? flag) => flag is null ? null : JsonSerializer.Serialize(flag);
}

internal abstract record AssuranceRecordQuery : AssurancePageQuery
{
    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by notification provider, such as slack")]
    public string? Provider { get; init; }

    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by record type")]
    public string? MetadataKind { get; init; }

    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by acknowledgement state")]
    public string? AcknowledgementState { get; init; }

    /// <summary>Creates a filter from the shared parameters and the given columns. A column whose value is null matches every row.</summary>
    protected EvidenceFilter CreateFilter(params (string Name, string? Value)[] columns) => new()
    {
        Kinds = MetadataKind is { } kind ? [kind] : null,
        Provider = NormalizeName(Provider),
        Fields = ToFieldFilters([("acknowledgement_state", NormalizeName(AcknowledgementState)), .. columns]),
    };

    protected static string? NormalizeName(string? name) => name is null ? null : PublicFieldReader.NormalizeChoice(name);
}

internal sealed record DrillRecordQuery : AssuranceRecordQuery
{
    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by drill schedule ID")]
    public string? ScheduleId { get; init; }

    [Name(PublicFieldReader.MaxLabelLength), Description("Filter deliveries by the operation that triggered them")]
    public string? ConnectorDeliverySource { get; init; }

    [Description("Filter deliveries by whether they succeeded")]
    public bool? DeliverySuccess { get; init; }

    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by alert level")]
    public string? AlertLevel { get; init; }

    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by audit package ID")]
    public string? AuditId { get; init; }

    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by the ID of an audit package delivery")]
    public string? DeliveryId { get; init; }

    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by schedule frequency")]
    public string? Cadence { get; init; }

    public EvidenceFilter ToFilter() => CreateFilter(
        ("schedule_id", ScheduleId),
        ("connector_delivery_source", ConnectorDeliverySource),
        ("delivery_success", FormatBoolean(DeliverySuccess)),
        ("alert_level", NormalizeName(AlertLevel)),
        ("audit_id", AuditId),
        ("delivery_id", DeliveryId),
        ("cadence", Cadence));
}

internal sealed record HealthAlertQuery : AssuranceRecordQuery
{
    [Name(PublicFieldReader.MaxLabelLength), Description("Filter by health report ID")]
    public string? HealthId { get; init; }

    [Description("Filter alerts by whether the notification was suppressed")]
    public bool? Suppressed { get; init; }

    public EvidenceFilter ToFilter() => CreateFilter(("health_id", HealthId)) with { HealthOnly = true, Suppressed = Suppressed };
}

internal sealed record RetryWorkerRunQuery : AssurancePageQuery
{
    [Description("Set to true to include only dry runs, or false to include only live runs")]
    public bool? DryRun { get; init; }

    public EvidenceFilter ToFilter() => new()
    {
        Kinds = [AssuranceNames.GetMetadataKind(AssuranceNames.WorkerRun)],
        Fields = ToFieldFilters(("dry_run", FormatBoolean(DryRun))),
    };
}

internal sealed record HealthQuery : IApiRequest
{
    public const int MaxMinutes = 525_600;
    public const string IntervalDescription = "Expected interval between worker runs, in minutes (default: 30)";
    public const string StaleAgeDescription = "Number of minutes after which a retry plan is considered stale (default: 120)";

    [Range(1, MaxMinutes), Description(IntervalDescription)]
    public int ExpectedIntervalMinutes { get; init; } = 30;

    [Range(1, MaxMinutes), Description(StaleAgeDescription)]
    public int StaleMetadataMinutes { get; init; } = 120;
}
