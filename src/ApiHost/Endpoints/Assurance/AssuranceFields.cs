using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Reads the request fields that several assurance endpoints share.</summary>
internal static class AssuranceFields
{
    private const int MaxNotes = 2000;

    /// <summary>Reads the providers, retry count and timeout for a delivery.</summary>
    /// <param name="name">The field that lists the providers: one name, comma-separated names, or <c>all</c>.</param>
    public static DeliveryOrder Order(PublicFields fields, string name = "provider") => new(
        Providers(fields, name),
        fields.Integer("retries", "Number of retries after the first attempt (default: 2)", 2, 0, 10),
        TimeSpan.FromSeconds(fields.Number(
            "timeout_seconds",
                "Timeout for each attempt, in seconds (default: 10). The total for all attempts is limited to 20 seconds", 10, 0.01, 60)));

    /// <summary>Reads an acknowledgement.</summary>
    /// <param name="about">The ID of the acknowledged item, or null to read it from <c>schedule_id</c>.</param>
    /// <param name="shared">The fields shared by all entries of a bulk request, or null for a single acknowledgement.</param>
    public static Acknowledge Acknowledge(
        PublicFields fields,
        string id,
        string? about,
        ImmutableArray<string> states,
        string absent,
        PublicFields? shared = null
    ) =>
        new(
            id,
            about ?? fields.Label("schedule_id", "The drill schedule ID"),
            fields.OneOf("provider", "The notification provider", null, AssuranceNames.Providers.AsSpan()),
            (shared ?? fields).Label("acknowledged_by",
                "The name or role of the person acknowledging. The signed-in user is recorded in the response"),
            State(fields, shared is null ? absent : State(shared, absent, states), states),
            Reference(fields) ?? (shared is null ? null : Reference(shared)) ?? "",
            shared is null || Notes(fields).Length > 0 ? Notes(fields) : Notes(shared),
            fields.LabelOrNull("plan_id", "The ID of the plan that sent the notification") ?? "",
            fields.LabelOrNull("delivery_id", "Limit the retry plan to this delivery"),
            fields.LabelOrNull("audit_id", "Limit the retry plan to deliveries of this audit package")
        );

    public static RetryPolicy Policy(PublicFields fields)
    {
        var policy = fields.Object("retry_policy", "The retry policy for failed deliveries");
        return new(
            policy.Integer("max_retry_attempts", "Maximum number of retry attempts (default: 3)", 3, 1, 100),
            policy.Integer("retry_delay_minutes", "Delay before a retry, in minutes (default: 15)", 15, 0, 10_080),
            policy.Number("backoff_multiplier", "Multiplier applied to the delay after each failure (default: 2)", 2, 1, 10)
        );
    }

    /// <summary>Reads the filter that selects which notification routes an audit package includes.</summary>
    public static AuditFilter Filter(PublicFields fields) =>
        new(
            fields.LabelOrNull("schedule_id", "Include only notification routes for this schedule"),
            fields.OneOfOrNull("provider", "Include only notification routes to this provider", AssuranceNames.Providers.AsSpan()),
            fields.LabelOrNull("owner", "Include only notification routes for this owner")
        );

    private static string State(PublicFields fields, string absent, ImmutableArray<string> states) =>
        fields.OneOf("acknowledgement_state", "The acknowledgement state to record", absent, states.AsSpan());

    private static string? Reference(PublicFields fields) => fields.LabelOrNull("external_ref", "A reference to an external ticket or message");

    private static string Notes(PublicFields fields) => fields.Text("notes", "Notes", MaxNotes);

    private static ImmutableArray<string> Providers(PublicFields fields, string name)
    {
        ImmutableArray<string> words =
        [
            .. fields
                .Choice(name, "Providers to notify: a comma-separated list, or 'all' (default: all)", "all")
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(PublicFields.Word)
                .Distinct(StringComparer.Ordinal),
        ];
        if (words is ["all"])
            return [];
        return !words.IsEmpty && words.All(w => AssuranceNames.Providers.Contains(w))
            ? words
            : throw fields.Wrong(name,
                "must be 'all' or one or more of: " + string.Join(", ", AssuranceNames.Providers.Order(StringComparer.Ordinal)));
    }
}
