using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Fields that several calls of the assurance contract share: how they are read.</summary>
internal static class AssuranceFields
{
    private const int MaxNotes = 2000;

    /// <summary>Reads how hard and to whom to deliver.</summary>
    /// <param name="name">The field that names providers: one, several with commas, or all.</param>
    public static DeliveryOrder Order(PublicFields fields, string name = "provider") => new(
        Providers(fields, name),
        fields.Integer("retries", "Further attempts after the first; 2 when absent", 2, 0, 10),
        TimeSpan.FromSeconds(fields.Number(
            "timeout_seconds", "Bound of one attempt; 10 when absent. All attempts together take 20 seconds at most", 10, 0.01, 60)));

    /// <summary>Reads an acknowledgement.</summary>
    /// <param name="about">What it is about; null to read <c>schedule_id</c>.</param>
    /// <param name="shared">Fields that a list of acknowledgements shares; null without one.</param>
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
            about ?? fields.Label("schedule_id", "Which schedule"),
            fields.OneOf("provider", "The provider", null, AssuranceNames.Providers.AsSpan()),
            (shared ?? fields).Label("acknowledged_by", "A name or a role; the document names who is signed in"),
            State(fields, shared is null ? absent : State(shared, absent, states), states),
            Reference(fields) ?? (shared is null ? null : Reference(shared)) ?? "",
            shared is null || Notes(fields).Length > 0 ? Notes(fields) : Notes(shared),
            fields.LabelOrNull("plan_id", "The plan that told") ?? "",
            fields.LabelOrNull("delivery_id", "Only the decision about this delivery"),
            fields.LabelOrNull("audit_id", "Only decisions about this package")
        );

    /// <summary>Reads when failed deliveries are tried again.</summary>
    public static RetryPolicy Policy(PublicFields fields)
    {
        var policy = fields.Object("retry_policy", "When failed deliveries are tried again");
        return new(
            policy.Integer("max_retry_attempts", "3 when absent", 3, 1, 100),
            policy.Integer("retry_delay_minutes", "15 when absent", 15, 0, 10_080),
            policy.Number("backoff_multiplier", "2 when absent", 2, 1, 10)
        );
    }

    /// <summary>Reads which routes an audit package holds.</summary>
    public static AuditFilter Filter(PublicFields fields) =>
        new(
            fields.LabelOrNull("schedule_id", "Only routes of this schedule"),
            fields.OneOfOrNull("provider", "Only routes to this provider", AssuranceNames.Providers.AsSpan()),
            fields.LabelOrNull("owner", "Only routes of this owner")
        );

    private static string State(PublicFields fields, string absent, ImmutableArray<string> states) =>
        fields.OneOf("acknowledgement_state", "What is said", absent, states.AsSpan());

    private static string? Reference(PublicFields fields) => fields.LabelOrNull("external_ref", "A ticket or a message elsewhere");

    private static string Notes(PublicFields fields) => fields.Text("notes", "Notes", MaxNotes);

    private static ImmutableArray<string> Providers(PublicFields fields, string name)
    {
        ImmutableArray<string> words =
        [
            .. fields
                .Choice(name, "Whom to tell: one, several with commas, or all; all when absent", "all")
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(PublicFields.Word)
                .Distinct(StringComparer.Ordinal),
        ];
        if (words is ["all"])
            return [];
        return !words.IsEmpty && words.All(w => AssuranceNames.Providers.Contains(w))
            ? words
            : throw fields.Wrong(name, "must be all, or some of: " + string.Join(", ", AssuranceNames.Providers.Order(StringComparer.Ordinal)));
    }
}
