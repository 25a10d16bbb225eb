using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Reads the request body that the create and preview endpoints share.</summary>
internal static class PlanRequestReader
{
    public const string BodyExample =
        """{"ticket_id":"INC-9081","runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","inputs":{"path":"/var/log"}}""";

    private const int MaxIdLength = 200;
    private const int MaxInputs = 64;

    public static readonly ImmutableArray<TargetEnvironment> AllEnvironments = [.. Enum.GetValues<TargetEnvironment>()];

    private static readonly DictionaryShape InputShape = new("Runbook input values, keyed by name", new AnyValueShape(""), MaxInputs);

    /// <summary>Reads a plan request. Validation errors are recorded on <paramref name="body"/>.</summary>
    public static PlanRequest Read(JsonBody body, Actor actor)
    {
        var profile = ReadEnvironmentProfile(body);
        var ticket = ReadTicket(body, "The ticket ID. If you omit it, Cavra generates one for a read, in dev, or if the policy allows it");
        var runbookId = body.ReadName("runbook_id", "The runbook ID (default: the runbook that matches the ticket)", MaxIdLength);
        var infersEnvironment = body.Flag("infer_environment", "Without an environment, use the only one that has the runbook's hosts and clusters");
        return new()
        {
            Actor = actor,
            TicketId = ticket ?? GeneratedTicket.ForRun(Guid.NewGuid()),
            IsTicketGenerated = ticket is null,
            RunbookId = RunbookIds.Normalize(runbookId),
            EnvironmentProfile = profile ?? default,
            DerivesProfile = profile is null,
            Environment = ReadEnvironment(body, profile),
            // Inference is opt-in, because a client may rely on the refusal of a request that names no environment.
            InferAmong = infersEnvironment == true ? AllEnvironments : default,
            ValidationMode = ReadValidationMode(body),
            ApproveOnce = body.Flag("approve_once",
                "Request a single approval for all steps whose commands are known before the run starts") ?? false,
            Emergency = body.ReadMaskedString(
                "emergency", "The on-call engineer's reason for making an emergency change without approval. The change is reviewed afterward",
                    SessionOrigin.MaxReasonLength),
            InputsJson = ReadInputs(body),
        };
    }

    /// <summary>Records an error if the request has neither a ticket nor anything else that names a runbook.</summary>
    public static void RequireRunbookOrTicket(JsonBody body, PlanRequest request)
    {
        if (request is { IsTicketGenerated: true, RunbookId: null, Draft: null }) body.Fail("ticket_id", "is required unless 'runbook_id' is set");
    }

    /// <summary>Reads the optional <c>ticket_id</c>, which must not look like a generated ticket.</summary>
    public static string? ReadTicket(JsonBody body, string description)
    {
        var ticket = body.ReadName("ticket_id", description, MaxIdLength);
        if (GeneratedTicket.IsGenerated(ticket)) body.Fail("ticket_id", GeneratedTicket.ReservedMessage);
        return ticket;
    }

    public static EnvironmentProfile? ReadEnvironmentProfile(JsonBody body) =>
        body.OneOf<EnvironmentProfile>("environment_profile", "The environment profile (default: selected from the environment)");

    /// <summary>Reads the optional <c>environment</c>, which must agree with the profile.</summary>
    public static TargetEnvironment? ReadEnvironment(JsonBody body, EnvironmentProfile? profile)
    {
        var environment = body.OneOf<TargetEnvironment>("environment", "The environment. Optional if only one is possible");
        if (environment is { } given && profile is { } named && EnvironmentProfileCatalog.GetRules(named) is var rules && rules.Environment != given)
            body.Fail("environment", $"is {given.ToWireName()}, but the profile {rules.Name} is for {rules.Environment.ToWireName()}; specify only one");
        return environment;
    }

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
