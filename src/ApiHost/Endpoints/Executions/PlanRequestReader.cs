using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>Reads the request body that the create and preview endpoints share.</summary>
internal static class PlanRequestReader
{
    private const int MaxIdLength = 200;
    private const int MaxInputs = 64;

    public static readonly ImmutableArray<TargetEnvironment> AllEnvironments = [.. Enum.GetValues<TargetEnvironment>()];

    private static readonly DictionaryShape InputShape = new("Runbook input values, keyed by name", new AnyValueShape(""), MaxInputs);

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
