using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>Reads a hook from a request's body.</summary>
internal static class HookBody
{
    /// <summary>An example.</summary>
    public const string Example = """
        {"kind":"alertmanager","rules":[{"name":"disk","when":[{"pointer":"/labels/alertname","equals":"DiskFull"}],
        "ticket":"INC-{{/labels/alertname}}-{{/labels/instance}}","runbook":"rb-full-disk",
        "environment_profile":"dev-flex","inputs":{"folder":"{{/labels/mountpoint}}"},"on_resolved":"cancel"}]}
        """;

    /// <summary>Most characters of a text in a rule.</summary>
    private const int MaxText = 1000;

    private const int MaxChoices = 100;

    private static readonly TableShape Inputs =
        new("The runbook's inputs by name; texts may hold parts of the alert", new AnyShape(""), int.MaxValue);

    /// <summary>The hook without what is not the caller's to say; what is wrong is noted in the body.</summary>
    public static (Hook Hook, string? Secret, long? Version) Read(string name, JsonBody body)
    {
        if (!Hook.IsName(name)) body.Fail("name", $"must be a letter or digit, then letters, digits, . _ -, at most {Hook.MaxName} characters");
        var rules = body.Objects("rules", "Which alerts start which run; the first that fits counts", Rule, required: true);
        var hook = new Hook
        {
            HookId = "",
            Name = name,
            Kind = body.OneOf<HookKind>("kind", "What delivers to it; cannot be changed", required: true) ?? default,
            Rules = rules,
            StartsPerMinute = body.Integer("starts_per_minute", "Most runs started within a minute; 10 when absent", 1, 60) ?? 10,
            LiveRuns = body.Integer("live_runs", "Most of its runs that are live at once; 20 when absent", 1, 200) ?? 20,
        };
        var (secret, version) = (SecretOf(body), body.Version());
        // Of fields that are wrong by themselves nothing more is to be said.
        if (!body.HasErrors)
        {
            foreach (var (field, message) in HookRouter.Problems(rules)) body.Fail(field, message);
        }

        return (hook, secret, version);
    }

    /// <summary>A secret that the source brings; null for none.</summary>
    public static string? SecretOf(JsonBody body)
    {
        var secret = body.Text("secret", "The source's own secret, for sources that sign bodies; a new one is made when absent", HookSecrets.Longest);
        if (secret?.Length < HookSecrets.Shortest) body.Fail("secret", $"must have at least {HookSecrets.Shortest} characters");
        return secret;
    }

    private static HookRule Rule(JsonBody body) => new()
    {
        Name = body.Name("name", "Its name", Hook.MaxName, required: true) ?? "",
        When = body.Objects("when", "What an alert must fulfil, all of it", Condition),
        Ticket = body.Text("ticket", "The run's ticket", MaxText, required: true) ?? "",
        Runbook = body.Text("runbook", "The runbook; derived from the ticket when absent", MaxText),
        EnvironmentProfile = body.Text("environment_profile", "Where and how strictly it runs", MaxText),
        Inputs = body.Element("inputs", Inputs) is { } inputs
            ? inputs.EnumerateObject().ToImmutableSortedDictionary(i => i.Name, i => i.Value.Clone(), StringComparer.Ordinal)
            : ImmutableSortedDictionary<string, JsonElement>.Empty,
        OnResolved = body.OneOf<OnResolved>("on_resolved", "What becomes of the run when the alert ends") ?? OnResolved.Note,
    };

    private static HookCondition Condition(JsonBody body) =>
        new(body.Text("pointer", "The part of the alert, as a JSON pointer", MaxText, required: true) ?? "")
        {
            EqualTo = body.Text("equals", "It must be this", MaxText),
            OneOf = body.Names("one_of", "It must be one of these", MaxChoices, MaxText)?.ToImmutableArray(),
            Pattern = body.Text("pattern", "It must match this regular expression", MaxText),
            Exists = body.Flag("exists", "Whether it must be there"),
        };
}
