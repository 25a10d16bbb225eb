using Cavra.Actors.Assurance;

namespace Cavra.Actors.ApiHost.Endpoints.Assurance;

/// <summary>Reads the request fields that several assurance endpoints share.</summary>
internal static class AssuranceFieldParser
{
    private const int MaxNotesLength = 2000;

    /// <summary>Reads the providers, retry count and timeout for a delivery.</summary>
    /// <param name="providerField">The field that lists the providers: one name, comma-separated names, or <c>all</c>.</param>
    public static DeliveryOrder ReadDeliveryOptions(PublicFieldReader fields, string providerField = "provider") => new(
        ReadProviders(fields, providerField),
        fields.Integer("retries", "Number of retries after the first attempt (default: 2)", 2, 0, 10),
        TimeSpan.FromSeconds(fields.ReadNumber(
            "timeout_seconds",
                "Timeout for each attempt, in seconds (default: 10). The total for all attempts is limited to 20 seconds", 10, 0.01, 60)));

    /// <summary>Reads an acknowledgement.</summary>
    /// <param name="subjectId">The ID of the acknowledged item, or null to read it from <c>schedule_id</c>.</param>
    /// <param name="sharedFields">The fields shared by all entries of a bulk request, or null for a single acknowledgement.</param>
    public static Acknowledge ReadAcknowledgement(
        PublicFieldReader fields,
        string id,
        string? subjectId,
        ImmutableArray<string> allowedStates,
        string defaultState,
        PublicFieldReader? sharedFields = null
    ) =>
        new(
            id,
            subjectId ?? fields.ReadLabel("schedule_id", "The drill schedule ID"),
            fields.ReadChoice("provider", "The notification provider", null, AssuranceNames.Providers.AsSpan()),
            (sharedFields ?? fields).ReadLabel("acknowledged_by",
                "The name or role of the person who acknowledges the notification. The authenticated user is reported separately in the response"),
            ReadAcknowledgementState(fields, sharedFields is null
                ? defaultState
                : ReadAcknowledgementState(sharedFields, defaultState, allowedStates), allowedStates),
            ReadExternalReference(fields) ?? (sharedFields is null ? null : ReadExternalReference(sharedFields)) ?? "",
            sharedFields is null || ReadNotes(fields).Length > 0 ? ReadNotes(fields) : ReadNotes(sharedFields),
            fields.ReadOptionalLabel("plan_id", "The ID of the notification plan") ?? "",
            fields.ReadOptionalLabel("delivery_id", "Include only the delivery with this ID in the retry plan"),
            fields.ReadOptionalLabel("audit_id", "Limit the retry plan to deliveries of this audit package")
        );

    public static RetryPolicy ReadRetryPolicy(PublicFieldReader fields)
    {
        var policy = fields.ReadObject("retry_policy", "The retry policy for failed deliveries");
        return new(
            policy.Integer("max_retry_attempts", "Maximum number of retry attempts (default: 3)", 3, 1, 100),
            policy.Integer("retry_delay_minutes", "Delay before a retry, in minutes (default: 15)", 15, 0, 10_080),
            policy.ReadNumber("backoff_multiplier", "Multiplier applied to the delay after each failure (default: 2)", 2, 1, 10)
        );
    }

    /// <summary>Reads the filter that selects which notification routes an audit package includes.</summary>
    public static AuditFilter ReadAuditFilter(PublicFieldReader fields) =>
        new(
            fields.ReadOptionalLabel("schedule_id", "Include only notification routes for this schedule"),
            fields.ReadOptionalChoice("provider", "Include only notification routes to this provider", AssuranceNames.Providers.AsSpan()),
            fields.ReadOptionalLabel("owner", "Include only notification routes for this owner")
        );

    private static string ReadAcknowledgementState(PublicFieldReader fields, string defaultState, ImmutableArray<string> allowedStates) =>
        fields.ReadChoice("acknowledgement_state", "The acknowledgement state to record", defaultState, allowedStates.AsSpan());

    private static string? ReadExternalReference(PublicFieldReader fields) =>
        fields.ReadOptionalLabel("external_ref", "A reference to an external ticket or message");

    private static string ReadNotes(PublicFieldReader fields) => fields.ReadText("notes", "Notes", MaxNotesLength);

    private static ImmutableArray<string> ReadProviders(PublicFieldReader fields, string fieldName)
    {
        ImmutableArray<string> providers =
        [
            .. fields
                .ReadRawChoice(fieldName, "Providers to notify: a comma-separated list, or 'all' (default: all)", "all")
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(PublicFieldReader.NormalizeChoice)
                .Distinct(StringComparer.Ordinal),
        ];
        if (providers is ["all"])
            return [];
        return !providers.IsEmpty && providers.All(w => AssuranceNames.Providers.Contains(w))
            ? providers
            : throw fields.CreateViolation(fieldName,
                "must be 'all' or one or more of: " + string.Join(", ", AssuranceNames.Providers.Order(StringComparer.Ordinal)));
    }
}
