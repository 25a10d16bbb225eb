using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>
/// Binds the values of a <c>use</c> step to the inputs of the used runbook. Each value becomes a prefixed argument of the outer runbook and
/// is never substituted into command text.
/// </summary>
/// <param name="outer">The runbook that contains the <c>use</c> step.</param>
/// <param name="prefix">The prefix added to the names of the used runbook.</param>
/// <param name="report">Receives the step field and message of each problem.</param>
internal sealed class UsedRunbookInputBinder(Runbook outer, Runbook used, string prefix, RunbookProblemReporter report)
{
    private readonly Dictionary<string, string> _fileInputNames = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _constants = new(StringComparer.Ordinal);

    /// <summary>Maps the prefixed name of each argument that depends on a step output to the field that introduces the dependency.</summary>
    private readonly Dictionary<string, string> _lateArguments = new(StringComparer.Ordinal);

    private readonly ILookup<string, InputType> _outerInputTypes = outer.Inputs.ToLookup(i => i.Name, i => i.Type, StringComparer.Ordinal);

    /// <summary>The arguments that the <c>use</c> step needs, in dependency order.</summary>
    public List<InputDeclaration> Arguments { get; } = [];

    /// <summary>
    /// Returns an input's name in the outer runbook. A file input takes the name of the outer file input that it is bound to.
    /// </summary>
    public string GetExpandedName(string input) => _fileInputNames.GetValueOrDefault(input, prefix + input);

    /// <summary>Returns an input's value if it is already known and safe to substitute into non-executable text; otherwise null.</summary>
    public string? FindConstantValue(string input) => _constants.GetValueOrDefault(input);

    /// <summary>Returns the description of an argument, which is all that the stored form keeps of its origin.</summary>
    public static string DescribeInput(string name, string runbookId) => $"{name} of {runbookId}";

    public void BindInputs(UseStepDeclaration use)
    {
        foreach (var given in use.Inputs.Where(g => used.Inputs.All(i => i.Name != g.Name)))
        {
            var nearMiss = SpellingSuggester.FindClosestMatch(given.Name, used.Inputs.Select(i => i.Name));
            report($"with.{given.Name}", $"{used.RunbookId} has no input {given.Name}." + (nearMiss is null ? "" : $" Did you mean {nearMiss}?"));
        }

        foreach (var input in used.Inputs.Select(i => i with { Description = DescribeInput(i.Name, used.RunbookId) }))
        {
            var given = use.Inputs.FirstOrDefault(g => g.Name == input.Name);
            if (given is null && input is { Required: true, Default: null })
                report("with." + input.Name, $"{used.RunbookId} requires the input {input.Name}.");
            else if (input.Type == InputType.File)
                BindFile(input, given);
            else if (given is null)
                AddArgument(input, null, "with." + input.Name);
            else if (ValidateValueKind(input, given))
                AddArgument(input, SerializeValue(input, given.Values.Select(InputTemplateParser.NormalizeTemplates)), "with." + input.Name);
        }

        var rewriter = new UsedRunbookTextRewriter(this, prefix);
        foreach (var argument in used.Arguments)
            AddArgument(argument, argument.Value is null
                ? null
                : SerializeValue(argument, RunbookArgumentResolver.GetRawValues(argument).Select(rewriter.RewriteText)), "with");
    }

    private void AddArgument(InputDeclaration input, string? value, string field)
    {
        var argument = input with { Name = prefix + input.Name, Value = value };
        Arguments.Add(argument);
        var names = InputTemplateParser.GetReferencedNames(RunbookArgumentResolver.GetRawValues(argument)).ToList();
        if (names.Exists(StepOutputSubstitution.IsStepOutputReference))
            _lateArguments[argument.Name] = field;
        else if (names.Find(_lateArguments.ContainsKey) is { } lateArgument)
            _lateArguments[argument.Name] = _lateArguments[lateArgument];
        if ((value ?? input.Default) is not { } constant || names.Count > 0)
            return;
        if (value is not null && InputValueValidator.ValidateValue(input, value) is { } problem)
            report(field, $"{argument.Description} {problem}");
        // A value with braces could combine with adjacent text to form a template.
        if (input.Type != InputType.List && constant.Length > 0 && constant.AsSpan().IndexOfAny('{', '}') < 0)
            _constants[input.Name] = constant;
    }

    private static string SerializeValue(InputDeclaration input, IEnumerable<string> texts) =>
        input.Type == InputType.List ? ListInputExpander.SerializeItems(texts) : texts.Single();

    /// <summary>
    /// Reports each input that determines a step's targets but depends on a step output. Targets must be known up front because they are
    /// displayed, locked and approved before the run starts.
    /// </summary>
    public void ValidateTargetsKnownAtStart(RunbookStep step)
    {
        (string Decides, IEnumerable<string> Texts)[] targetFields =
        [
            ("the URL", CommandUrlValidator.GetUrlHosts(step)),
            .. StepFieldDefinitions.TemplatedFields.Select(f => (f.EffectDescription!, f.GetValues(step))),
        ];
        foreach (var (description, texts) in _lateArguments.Count == 0 ? [] : targetFields)
        {
            if (InputTemplateParser.GetReferencedNames(texts).FirstOrDefault(n => _lateArguments.ContainsKey(GetExpandedName(n))) is { } input)
                report(
                    _lateArguments[GetExpandedName(input)],
                    $"The input {input} of {used.RunbookId} determines {description} of its step {ShapeValidator.QuoteForMessage(step.Name)}, which must be known "
                        + "before the run starts. Pass literal text or an input instead of a step output.",
                    "value_needed_before_start"
                );
        }
    }

    /// <summary>
    /// Reports a problem and returns false if the value is the wrong kind (single value, list or file) for the input. The content is
    /// validated later, once it is known.
    /// </summary>
    private bool ValidateValueKind(InputDeclaration input, UseStepInput given)
    {
        var field = "with." + given.Name;
        if (input.Type != InputType.List && given.IsList)
            report(field, $"The input {input.Name} of {used.RunbookId} takes one value, not a list.");
        else if (InputTemplateParser.GetReferencedNames(given.Values).FirstOrDefault(n => _outerInputTypes[n].Contains(InputType.File)) is { } file)
            report(field, $"{file} is a file, but the input {input.Name} of {used.RunbookId} does not accept a file.");
        else if (input.Type != InputType.List
            && InputTemplateParser.GetReferencedNames(given.Values).FirstOrDefault(n => _outerInputTypes[n].Contains(InputType.List)) is { } list)
            report(field, $"{list} is a list, but the input {input.Name} of {used.RunbookId} takes one value.");
        else
            return true;
        return false;
    }

    /// <summary>
    /// Binds a file input to a file input of the outer runbook, whose name the steps use to find the file. An omitted file becomes an empty
    /// string.
    /// </summary>
    private void BindFile(InputDeclaration input, UseStepInput? given)
    {
        if (given is null)
            AddArgument(input with { Type = InputType.String }, null, "with");
        else if (!given.IsList && InputTemplateParser.Parse(given.Values[0]) is [TemplatePart.InputReference file]
            && _outerInputTypes[file.Name].Contains(InputType.File))
            _fileInputNames[input.Name] = file.Name;
        else
            report("with." + given.Name, $"The input {input.Name} of {used.RunbookId} requires a file. Pass a file input in the form {{{{inputs.NAME}}}}.");
    }
}
