using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>Reads and validates a hook definition from a request body.</summary>
internal static class HookBody
{
    public const string Example = """
        {"kind":"alertmanager","rules":[{"name":"disk","when":[{"pointer":"/labels/alertname","equals":"DiskFull"}],
        "ticket":"INC-{{/labels/alertname}}-{{/labels/instance}}","runbook":"rb-full-disk",
        "environment_profile":"dev-flex","inputs":{"folder":"{{/labels/mountpoint}}"},"on_resolved":"cancel"}]}
        """;

    /// <summary>The maximum number of characters in a text field of a rule.</summary>
    private const int MaxText = 1000;

    private const int MaxChoices = 100;

    private static readonly TableShape Inputs =
        new("Runbook input values, keyed by name. Strings can include fields from the alert", new AnyShape(""), int.MaxValue);

    /// <summary>
    /// Reads the caller-supplied fields of a hook and leaves server-assigned fields empty. Validation errors are recorded on
    /// <paramref name="body"/>.
    /// </summary>
    public static (Hook Hook, string? Secret, long? Version) Read(string name, JsonBody body)
    {
        if (!Hook.IsName(name)) body.Fail("name",
            $"must start with a letter or digit and contain only letters, digits, dots, dashes and underscores (at most {Hook.MaxName} characters)");
        var rules = body.Objects("rules", "Rules that map alerts to runs. The first matching rule applies", Rule, required: true);
        var hook = new Hook
        {
            HookId = "",
            Name = name,
            Kind = body.OneOf<HookKind>("kind", "The provider that sends the alerts. This cannot be changed later", required: true) ?? default,
            Rules = rules,
            StartsPerMinute = body.Integer("starts_per_minute", "Maximum number of runs started per minute (default: 10)", 1, 60) ?? 10,
            LiveRuns = body.Integer("live_runs", "Maximum number of concurrent active runs (default: 20)", 1, 200) ?? 20,
        };
        var (secret, version) = (SecretOf(body), body.Version());
        // Validate the rules as a whole only if each field is valid, to avoid follow-on errors.
        if (!body.HasErrors)
        {
            foreach (var (field, message) in HookRouter.Problems(rules)) body.Fail(field, message);
        }

        return (hook, secret, version);
    }

    /// <summary>Reads the provider's signing secret. Returns null if the request has none.</summary>
    public static string? SecretOf(JsonBody body)
    {
        var secret = body.Text("secret",
            "The provider's signing secret, for providers that sign requests (default: a generated secret)", HookSecrets.Longest);
        if (secret?.Length < HookSecrets.Shortest) body.Fail("secret", $"must have at least {HookSecrets.Shortest} characters");
        return secret;
    }

    private static HookRule Rule(JsonBody body) => new()
    {
        Name = body.Name("name", "The rule name", Hook.MaxName, required: true) ?? "",
        When = body.Objects("when", "Conditions that an alert must meet. All of them must match", Condition),
        Ticket = body.Text("ticket", "The ticket ID for the run", MaxText, required: true) ?? "",
        Runbook = body.Text("runbook", "The runbook ID (default: the runbook that matches the ticket)", MaxText),
        EnvironmentProfile = body.Text("environment_profile", "The environment profile", MaxText),
        Inputs = body.Element("inputs", Inputs) is { } inputs
            ? inputs.EnumerateObject().ToImmutableSortedDictionary(i => i.Name, i => i.Value.Clone(), StringComparer.Ordinal)
            : ImmutableSortedDictionary<string, JsonElement>.Empty,
        OnResolved = body.OneOf<OnResolved>("on_resolved", "What happens to the run when the alert resolves") ?? OnResolved.Note,
    };

    private static HookCondition Condition(JsonBody body) =>
        new(body.Text("pointer", "The alert field to test, as a JSON pointer", MaxText, required: true) ?? "")
        {
            EqualTo = body.Text("equals", "The field must equal this value", MaxText),
            OneOf = body.Names("one_of", "The field must equal one of these values", MaxChoices, MaxText)?.ToImmutableArray(),
            Pattern = body.Text("pattern", "The field must match this regular expression", MaxText),
            Exists = body.Flag("exists", "Whether the field must exist"),
        };
}
