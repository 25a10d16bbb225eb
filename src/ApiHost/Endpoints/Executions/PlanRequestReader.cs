using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Reads the request body that the create and preview endpoints share.</summary>
internal static class PlanRequestReader
{
    public const string BodyExample =
        """{"ticket_id":"INC-9081","runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","inputs":{"path":"/var/log"}}""";

    private const int MaxIdLength = 200;
    private const int MaxInputs = 64;

    private static readonly DictionaryShape InputShape = new("Runbook input values, keyed by name", new AnyValueShape(""), MaxInputs);

    /// <summary>Reads a plan request. Validation errors are recorded on <paramref name="body"/>.</summary>
    public static PlanRequest Read(JsonBody body, Actor actor)
    {
        var profile = ReadEnvironmentProfile(body);
        return new()
        {
            Actor = actor,
            TicketId = body.ReadName("ticket_id", "The ticket ID", MaxIdLength, required: true) ?? "",
            RunbookId = body.ReadName("runbook_id", "The runbook ID (default: the runbook that matches the ticket)", MaxIdLength),
            EnvironmentProfile = profile ?? default,
            DerivesProfile = profile is null,
            ValidationMode = ReadValidationMode(body),
            ApproveOnce = body.Flag("approve_once",
                "Request a single approval for all steps whose commands are known before the run starts") ?? false,
            Emergency = body.ReadMaskedString(
                "emergency", "The on-call engineer's reason for making an emergency change without approval. The change is reviewed afterward",
                    SessionOrigin.MaxReasonLength),
            InputsJson = ReadInputs(body),
        };
    }

    public static EnvironmentProfile? ReadEnvironmentProfile(JsonBody body) => body.OneOf<EnvironmentProfile>(
        "environment_profile",
        "The environment profile. If the runbook supports only one environment, defaults to the strictest profile for that environment");

    public static ValidationMode? ReadValidationMode(JsonBody body) =>
        body.OneOf<ValidationMode>("validation_mode", "The approval mode, which determines the steps that require approval (default: set by policy)");

    /// <summary>Reads the <c>inputs</c> object and returns each value as raw JSON text.</summary>
    public static ImmutableSortedDictionary<string, string> ReadInputs(JsonBody body)
    {
        if (body.ReadElement("inputs", InputShape) is not { } inputs)
            return ImmutableSortedDictionary<string, string>.Empty;
        var values = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var input in inputs.EnumerateObject()) values[input.Name] = input.Value.GetRawText();
        if (values.Count > MaxInputs) body.Fail("inputs", $"must have at most {MaxInputs} entries");
        return values.ToImmutable();
    }
}
