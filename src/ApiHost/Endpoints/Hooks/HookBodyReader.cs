using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>Reads and validates a hook definition from a request body.</summary>
internal static class HookBodyReader
{
    public const string BodyExample = """
        {"kind":"alertmanager","rules":[{"name":"disk","when":[{"pointer":"/labels/alertname","equals":"DiskFull"}],
        "ticket":"INC-{{/labels/alertname}}-{{/labels/instance}}","runbook":"rb-full-disk",
        "environment_profile":"dev-flex","inputs":{"folder":"{{/labels/mountpoint}}"},"on_resolved":"cancel"}]}
        """;

    /// <summary>The maximum number of characters in a text field of a rule.</summary>
    private const int MaxTextLength = 1000;

    private const int MaxChoices = 100;

    private static readonly DictionaryShape InputsShape =
        new("Runbook input values, keyed by name. Strings can include fields from the alert", new AnyValueShape(""), int.MaxValue);

    /// <summary>
    /// Reads the caller-supplied fields of a hook and leaves server-assigned fields empty. Validation errors are recorded on
    /// <paramref name="body"/>.
    /// </summary>
    public static (Hook Hook, string? Secret, long? Version) Read(string name, JsonBody body)
    {
        if (!Hook.IsValidName(name)) body.Fail("name",
            $"must start with a letter or digit and contain only letters, digits, dots, dashes and underscores (at most {Hook.MaxNameLength} characters)");
        var rules = body.ReadObjectList("rules", "Rules that map alerts to runs. The first matching rule applies", ReadRule, required: true);
        var hook = new Hook
        {
            HookId = "",
            Name = name,
            Kind = body.OneOf<HookKind>("kind", "The provider that sends the alerts. This cannot be changed later", required: true) ?? default,
            Rules = rules,
            StartsPerMinute = body.ReadInt32("starts_per_minute", "Maximum number of runs started per minute (default: 10)", 1, 60) ?? 10,
            LiveRuns = body.ReadInt32("live_runs", "Maximum number of runs that can be active at the same time (default: 20)", 1, 200) ?? 20,
        };
        var (secret, version) = (ReadSecret(body), body.ReadExpectedVersion());
        // Validate the rules as a whole only if each field is valid, to avoid follow-on errors.
        if (!body.HasErrors)
        {
            foreach (var (field, message) in HookRouter.GetValidationErrors(rules)) body.Fail(field, message);
        }

        return (hook, secret, version);
    }

    /// <summary>Reads the provider's signing secret. Returns null if the request has none.</summary>
    public static string? ReadSecret(JsonBody body)
    {
        var secret = body.ReadString("secret",
            "The provider's signing secret, for providers that sign requests (default: a generated secret)", HookSecretProtector.MaxLength);
        if (secret?.Length < HookSecretProtector.MinLength) body.Fail("secret", $"must have at least {HookSecretProtector.MinLength} characters");
        return secret;
    }

    private static HookRule ReadRule(JsonBody body) => new()
    {
        Name = body.ReadName("name", "The rule name", Hook.MaxNameLength, required: true) ?? "",
        When = body.ReadObjectList("when", "Conditions that an alert must meet. All of them must match", ReadCondition),
        Ticket = body.ReadString("ticket", "The ticket ID for the run", MaxTextLength, required: true) ?? "",
        Runbook = RunbookIds.Normalize(body.ReadString("runbook", "The runbook ID (default: the runbook that matches the ticket)", MaxTextLength)),
        EnvironmentProfile = body.ReadString("environment_profile", "The environment profile", MaxTextLength),
        Inputs = body.ReadElement("inputs", InputsShape) is { } inputs
            ? inputs.EnumerateObject().ToImmutableSortedDictionary(i => i.Name, i => i.Value.Clone(), StringComparer.Ordinal)
            : ImmutableSortedDictionary<string, JsonElement>.Empty,
        OnResolved = body.OneOf<OnResolved>("on_resolved", "What happens to the run when the alert resolves") ?? OnResolved.Note,
    };

    private static HookCondition ReadCondition(JsonBody body) =>
        new(body.ReadString("pointer", "The alert field to test, as a JSON pointer", MaxTextLength, required: true) ?? "")
        {
            EqualTo = body.ReadString("equals", "The field must equal this value", MaxTextLength),
            OneOf = body.ReadNameList("one_of", "The field must equal one of these values", MaxChoices, MaxTextLength)?.ToImmutableArray(),
            Pattern = body.ReadString("pattern", "The field must match this regular expression", MaxTextLength),
            Exists = body.Flag("exists", "Set to true if the field must exist, or false if it must not exist"),
        };
}
