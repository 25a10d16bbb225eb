using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// A runbook value that differs per environment, such as a URL. Authors write <c>{{values.api}}</c>, which becomes the internal input
/// <c>values_api</c>. Callers cannot set that input; a plan uses the value for its environment.
/// </summary>
/// <param name="Name">The name of the internal input.</param>
/// <param name="Type">The type of the value in all environments.</param>
/// <param name="Texts">The value in each environment. A list is stored as a JSON array.</param>
public sealed record EnvironmentValue(string Name, InputType Type, ImmutableSortedDictionary<TargetEnvironment, string> Texts)
{
    /// <summary>The name prefix of the inputs generated for environment values.</summary>
    internal const string Prefix = "values_";

    /// <summary>The runbook field in which authors declare environment values.</summary>
    internal const string Field = "values";

    /// <summary>The field that holds environment values in a runbook's normalized JSON.</summary>
    internal const string StoredField = "environment_values";

    /// <summary>
    /// Creates the input declaration for one environment. The input has no value in an environment where the runbook is not allowed to run.
    /// </summary>
    internal InputDeclaration In(TargetEnvironment environment)
    {
        var text = Texts.GetValueOrDefault(environment);
        return new()
        {
            Name = Name,
            Type = Type,
            // Declare the value as the only allowed choice, so that an injection-safe value can be used in code.
            Enum = text is null ? [] : Type == InputType.List ? [.. ListInputs.Read(text)!.Distinct(StringComparer.Ordinal)] : [text],
            MaxLength = 32 * 1024,
            Description = $"the value {Name[(Name.LastIndexOf(Prefix, StringComparison.Ordinal) + Prefix.Length)..]}",
            Value = text,
        };
    }

    /// <summary>
    /// Returns the environment's value if it can be inlined into the runbook text. Returns null for a list, or for a value with braces that
    /// could form a template.
    /// </summary>
    internal string? Constant(TargetEnvironment environment) =>
        Type != InputType.List && Texts.GetValueOrDefault(environment) is { } text && text.AsSpan().IndexOfAny('{', '}') < 0 ? text : null;

    internal static ImmutableArray<EnvironmentValue> Read(RawReader runbook) =>
    [
        .. (runbook.Map(Field)?.Fields ?? []).Select(f => Of(Prefix + f.Name, f.Value as RawMap, f.Value)),
        .. runbook.List(StoredField).OfType<RawMap>().Select(v => Of(new RawReader(v).Text("name") ?? "", v, null)),
    ];

    internal static void Write(NormalFormWriter json, EnvironmentValue value)
    {
        json.Text("name", value.Name);
        json.Text("type", value.Type.WireName());
        foreach (var (environment, text) in value.Texts)
        {
            if (value.Type == InputType.List)
                json.Texts(environment.WireName(), [.. ListInputs.Read(text)!], always: true);
            else
                json.Text(environment.WireName(), text);
        }
    }

    /// <summary>
    /// Returns an error message if the value is invalid, or missing for one of the given environments. Otherwise returns null.
    /// </summary>
    internal string? Problem(ImmutableArray<TargetEnvironment> environments)
    {
        var missing = environments.Where(e => !Texts.ContainsKey(e)).Select(e => e.WireName()).ToList();
        return missing.Count > 0 ? $"No value is set for {string.Join(" and ", missing)}, where the runbook is allowed to run."
            : Texts.Values.Any(InputTemplate.HasTemplate) ? "The value must be plain text and cannot contain templates."
            : Texts.Select(t => InputValues.Problem(In(t.Key), t.Value)).FirstOrDefault(p => p is not null) is { } problem
                ? $"The value {problem}"
            : null;
    }

    /// <summary>
    /// Returns the step with one environment's values inlined, as if the author had written them there. In scripts they remain templates,
    /// so that a space does not split a value into two words.
    /// </summary>
    internal static RunbookStep Fill(RunbookStep step, IReadOnlyDictionary<string, string> texts)
    {
        var filled = step with { };
        StepTexts.Rewrite(filled, name => texts.GetValueOrDefault(name) ?? InputTemplate.Written(name), isOfScripts: false);
        return filled;
    }

    /// <summary>Rewrites the step's <c>values.*</c> references as references to the generated inputs.</summary>
    internal static void UseInputs(RunbookStep step)
    {
        StepTexts.Rewrite(step, InputTemplate.Written, isOfScripts: true);
        step.When = step.When is { } when ? StepCondition.ValuesAsInputs(when) : null;
    }

    private static EnvironmentValue Of(string name, RawMap? map, RawNode? single)
    {
        var byName = map is null
            ? Environments().Select(e => (Environment: e, Value: single))
            : Environments().Select(e => (Environment: e, Value: map[e.WireName()]));
        var given = byName.Where(v => v.Value is RawList or RawScalar { Scalar: not ScalarKind.Null }).ToList();
        var isList = given.Exists(v => v.Value is RawList);
        var scalars = given.Select(v => v.Value).OfType<RawScalar>().ToList();
        var type = map is not null && new RawReader(map).Choice<InputType>("type") is { } stored ? stored
            : isList ? InputType.List
            : scalars.Count > 0 && scalars.TrueForAll(s => s.Scalar == ScalarKind.Integer && IsWhole(s.Text)) ? InputType.Integer
            : scalars.Count > 0 && scalars.TrueForAll(s => s.Scalar == ScalarKind.Boolean && s.Text is "true" or "false") ? InputType.Boolean
            : InputType.String;
        return new EnvironmentValue(name, type, given.ToImmutableSortedDictionary(v => v.Environment, v => Text(v.Value!, isList)));
    }

    private static string Text(RawNode value, bool isList)
    {
        var texts = value is RawList list ? list.Items.OfType<RawScalar>().Select(i => i.Text) : [((RawScalar)value).Text];
        return isList ? ListInputs.Write(texts) : texts.Single();
    }

    private static bool IsWhole(string text) => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _);

    private static TargetEnvironment[] Environments() => Enum.GetValues<TargetEnvironment>();
}
