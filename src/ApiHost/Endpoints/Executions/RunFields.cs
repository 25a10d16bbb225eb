using Cavra.Actors.Application.Validation;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The rules for the fields that the requests for runs, commands and schedules share.</summary>
internal static class RunFields
{
    public const int MaxIdLength = 200;
    public const int MaxInputs = 64;

    public static readonly ImmutableArray<TargetEnvironment> AllEnvironments = [.. Enum.GetValues<TargetEnvironment>()];

    /// <summary>Returns each input as raw JSON text.</summary>
    public static ImmutableSortedDictionary<string, string> ToInputsJson(Dictionary<string, JsonElement>? inputs) =>
        inputs?.ToImmutableSortedDictionary(input => input.Key, input => input.Value.GetRawText(), StringComparer.Ordinal)
        ?? ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Refuses a <c>ticket_id</c> that looks like a generated ticket.</summary>
    public static void CheckTicket(string? ticket, FieldErrors errors)
    {
        if (GeneratedTicket.IsGenerated(ticket)) errors.Fail("ticket_id", GeneratedTicket.ReservedMessage);
    }

    /// <summary>Refuses an <c>environment</c> that does not agree with the profile.</summary>
    public static void CheckEnvironment(TargetEnvironment? environment, EnvironmentProfile? profile, FieldErrors errors)
    {
        if (environment is not { } given || profile is not { } named) return;
        var rules = EnvironmentProfileCatalog.GetRules(named);
        if (rules.Environment == given) return;
        errors.Fail("environment", $"is {given.ToWireName()}, but the profile {rules.Name} is for {rules.Environment.ToWireName()}; specify only one");
    }

    /// <summary>Returns the window of <c>start_at</c> and <c>start_by</c>, or null if the run starts now.</summary>
    /// <param name="errors">Receives the errors. Omit it for a request that has been validated.</param>
    public static RunWindow? ToWindow(DateTimeOffset? startAt, DateTimeOffset? startBy, FieldErrors? errors = null)
    {
        if (startAt is not { } start)
        {
            if (startBy is not null) errors?.Fail("start_by", "needs 'start_at'");
            return null;
        }

        if (start > DateTimeOffset.MaxValue - RunWindow.MaxLength)
        {
            errors?.Fail("start_at", "must be within 30 days");
            return null;
        }

        var end = startBy ?? start + RunWindow.DefaultLength;
        if (end <= start || end - start > RunWindow.MaxLength) errors?.Fail("start_by", "must be after 'start_at', by at most 24 hours");
        return new(ToEventPrecision(start), ToEventPrecision(end));
    }

    private static DateTimeOffset ToEventPrecision(DateTimeOffset time) => DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds());
}
