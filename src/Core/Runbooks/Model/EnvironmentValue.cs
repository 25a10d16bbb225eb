using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// A value that a runbook has for each environment, such as an address. Authors write <c>{{values.api}}</c>; from then on it is an input
/// <c>values_api</c> that nobody can give, and a plan has the text of its environment.
/// </summary>
/// <param name="Name">Its name as an input.</param>
/// <param name="Type">What all of its texts are.</param>
/// <param name="Texts">The text in each environment; of a list, its items as a JSON array.</param>
public sealed record EnvironmentValue(string Name, InputType Type, ImmutableSortedDictionary<TargetEnvironment, string> Texts)
{
    /// <summary>What the names of such inputs begin with.</summary>
    internal const string Prefix = "values_";

    /// <summary>The field of a runbook.</summary>
    internal const string Field = "values";

    /// <summary>The field of the normal form.</summary>
    internal const string StoredField = "environment_values";

    /// <summary>The input with the text of one environment; without one where the runbook may not run.</summary>
    internal InputDeclaration In(TargetEnvironment environment)
    {
        var text = Texts.GetValueOrDefault(environment);
        return new()
        {
            Name = Name,
            Type = Type,
            // Its only value, so that one which cannot be code may stand in code.
            Enum = text is null ? [] : Type == InputType.List ? [.. ListInputs.Read(text)!.Distinct(StringComparer.Ordinal)] : [text],
            MaxLength = 32 * 1024,
            Description = $"the value {Name[(Name.LastIndexOf(Prefix, StringComparison.Ordinal) + Prefix.Length)..]}",
            Value = text,
        };
    }

    /// <summary>The text of one environment where it may stand in the author's own texts; null when braces could make a template there.</summary>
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

    /// <summary>What an author may say wrongly of it, or null.</summary>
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
    /// The step with the author's texts of one environment in their places, as if they had been written there. In scripts they stay values, so that a
    /// blank makes no second word.
    /// </summary>
    internal static RunbookStep Fill(RunbookStep step, IReadOnlyDictionary<string, string> texts)
    {
        var filled = step with { };
        StepTexts.Rewrite(filled, name => texts.GetValueOrDefault(name) ?? InputTemplate.Written(name), isOfScripts: false);
        return filled;
    }

    /// <summary>Makes values in the texts of a step inputs.</summary>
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
