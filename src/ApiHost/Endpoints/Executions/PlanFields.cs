using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Reads the request body that the create and preview endpoints share.</summary>
internal static class PlanFields
{
    public const string Example =
        """{"ticket_id":"INC-9081","runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","inputs":{"path":"/var/log"}}""";

    private const int MaxTicket = 200;
    private const int MaxInputs = 64;

    private static readonly TableShape InputShape = new("Runbook input values, keyed by name", new AnyShape(""), MaxInputs);

    /// <summary>Reads a plan request. Validation errors are recorded on <paramref name="body"/>.</summary>
    public static PlanRequest Read(JsonBody body, Actor actor)
    {
        var profile = Profile(body);
        return new()
        {
            Actor = actor,
            TicketId = body.Name("ticket_id", "The ticket ID", MaxTicket, required: true) ?? "",
            RunbookId = body.Name("runbook_id", "The runbook ID (default: the runbook that matches the ticket)", MaxTicket),
            EnvironmentProfile = profile ?? default,
            DerivesProfile = profile is null,
            ValidationMode = Validation(body),
            ApproveOnce = body.Flag("approve_once",
                "Request a single approval for all steps whose commands are known before the run starts") ?? false,
            Emergency = body.MaskedText(
                "emergency", "The on-call engineer's reason for making an emergency change without approval. The change is reviewed afterward",
                    SessionOrigin.MaxReason),
            InputsJson = Inputs(body),
        };
    }

    public static EnvironmentProfile? Profile(JsonBody body) => body.OneOf<EnvironmentProfile>(
        "environment_profile", "The environment profile (default: the strictest profile for the runbook's environment, if it has only one)");

    public static ValidationMode? Validation(JsonBody body) =>
        body.OneOf<ValidationMode>("validation_mode", "The approval mode, which determines the steps that require approval (default: set by policy)");

    /// <summary>Reads the <c>inputs</c> object and returns each value as raw JSON text.</summary>
    public static ImmutableSortedDictionary<string, string> Inputs(JsonBody body)
    {
        if (body.Element("inputs", InputShape) is not { } inputs) return ImmutableSortedDictionary<string, string>.Empty;
        var read = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var input in inputs.EnumerateObject()) read[input.Name] = input.Value.GetRawText();
        if (read.Count > MaxInputs) body.Fail("inputs", $"must have at most {MaxInputs} entries");
        return read.ToImmutable();
    }
}
