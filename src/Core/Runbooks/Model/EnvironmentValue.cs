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
    internal const string InputNamePrefix = "values_";

    /// <summary>The runbook field in which authors declare environment values.</summary>
    internal const string Field = "values";

    /// <summary>The field that holds environment values in a runbook's normalized JSON.</summary>
    internal const string StoredField = "environment_values";

    /// <summary>
    /// Creates the input declaration for one environment. The input has no value in an environment where the runbook is not allowed to run.
    /// </summary>
    internal InputDeclaration ToInputDeclaration(TargetEnvironment environment)
    {
        var text = Texts.GetValueOrDefault(environment);
        return new()
        {
            Name = Name,
            Type = Type,
            // Declare the value as the only allowed choice, so that an injection-safe value can be used in code.
            Enum = text is null ? [] : Type == InputType.List ? [.. ListInputExpander.ParseItems(text)!.Distinct(StringComparer.Ordinal)] : [text],
            MaxLength = 32 * 1024,
            Description = $"the value {Name[(Name.LastIndexOf(InputNamePrefix, StringComparison.Ordinal) + InputNamePrefix.Length)..]}",
            Value = text,
        };
    }

    /// <summary>
    /// Returns the environment's value if it can be inlined into the runbook text. Returns null for a list, or for a value with braces that
    /// could form a template.
    /// </summary>
    internal string? GetInlineValue(TargetEnvironment environment) =>
        Type != InputType.List && Texts.GetValueOrDefault(environment) is { } text && text.AsSpan().IndexOfAny('{', '}') < 0 ? text : null;

    internal static ImmutableArray<EnvironmentValue> ReadFromRunbook(RawMapReader runbook) =>
    [
        .. (runbook.GetMap(Field)?.Fields ?? []).Select(f => FromRawNode(InputNamePrefix + f.Name, f.Value as RawMap, f.Value)),
        .. runbook.GetList(StoredField).OfType<RawMap>().Select(v => FromRawNode(new RawMapReader(v).GetString("name") ?? "", v, null)),
    ];

    internal static void WriteNormalForm(NormalFormWriter json, EnvironmentValue value)
    {
        json.WriteString("name", value.Name);
        json.WriteString("type", value.Type.ToWireName());
        foreach (var (environment, text) in value.Texts)
        {
            if (value.Type == InputType.List)
                json.WriteStringArray(environment.ToWireName(), [.. ListInputExpander.ParseItems(text)!], writeIfEmpty: true);
            else
                json.WriteString(environment.ToWireName(), text);
        }
    }

    /// <summary>
    /// Returns an error message if the value is invalid, or missing for one of the given environments. Otherwise returns null.
    /// </summary>
    internal string? Validate(ImmutableArray<TargetEnvironment> environments)
    {
        var missing = environments.Where(e => !Texts.ContainsKey(e)).Select(e => e.ToWireName()).ToList();
        return missing.Count > 0 ? $"No value is set for {string.Join(" and ", missing)}. Set a value for every environment that the runbook can run in."
            : Texts.Values.Any(InputTemplateParser.HasTemplate) ? "The value must be plain text and cannot contain templates."
            : Texts.Select(t => InputValueValidator.ValidateValue(ToInputDeclaration(t.Key), t.Value))
                .FirstOrDefault(p => p is not null) is { } problem
                ? $"The value {problem}"
            : null;
    }

    /// <summary>
    /// Returns the step with one environment's values inlined, as if the author had written them there. In scripts they remain templates,
    /// so that a space does not split a value into two words.
    /// </summary>
    internal static RunbookStep InlineValues(RunbookStep step, IReadOnlyDictionary<string, string> texts)
    {
        var filled = step with { };
        StepTemplateRewriter.RewriteTemplates(
            filled, name => texts.GetValueOrDefault(name) ?? InputTemplateParser.FormatTemplate(name), includeScripts: false);
        return filled;
    }

    /// <summary>Rewrites the step's <c>values.*</c> references as references to the generated inputs.</summary>
    internal static void RewriteValuesAsInputs(RunbookStep step)
    {
        StepTemplateRewriter.RewriteTemplates(step, InputTemplateParser.FormatTemplate, includeScripts: true);
        step.When = step.When is { } when ? StepCondition.RewriteValuesAsInputs(when) : null;
    }

    private static EnvironmentValue FromRawNode(string name, RawMap? map, RawNode? sharedValue)
    {
        var byEnvironment = map is null
            ? GetAllEnvironments().Select(e => (Environment: e, Value: sharedValue))
            : GetAllEnvironments().Select(e => (Environment: e, Value: map[e.ToWireName()]));
        var definedValues = byEnvironment.Where(v => v.Value is RawList or RawScalar { Scalar: not ScalarKind.Null }).ToList();
        var isList = definedValues.Exists(v => v.Value is RawList);
        var scalars = definedValues.Select(v => v.Value).OfType<RawScalar>().ToList();
        var type = map is not null && new RawMapReader(map).GetEnum<InputType>("type") is { } stored ? stored
            : isList ? InputType.List
            : scalars.Count > 0 && scalars.TrueForAll(s => s.Scalar == ScalarKind.Integer && IsInteger(s.Text)) ? InputType.Integer
            : scalars.Count > 0 && scalars.TrueForAll(s => s.Scalar == ScalarKind.Boolean && s.Text is "true" or "false") ? InputType.Boolean
            : InputType.String;
        return new EnvironmentValue(name, type, definedValues.ToImmutableSortedDictionary(v => v.Environment, v => SerializeValue(v.Value!, isList)));
    }

    private static string SerializeValue(RawNode value, bool isList)
    {
        var texts = value is RawList list ? list.Items.OfType<RawScalar>().Select(i => i.Text) : [((RawScalar)value).Text];
        return isList ? ListInputExpander.SerializeItems(texts) : texts.Single();
    }

    private static bool IsInteger(string text) => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _);

    private static TargetEnvironment[] GetAllEnvironments() => Enum.GetValues<TargetEnvironment>();
}
