using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>Validates command syntax and ensures that input values in commands cannot run as code.</summary>
internal sealed partial class RunbookValidator
{
    private ImmutableHashSet<string> _safeValueNames = [];
    private ImmutableHashSet<string> _listInputs = [];

    private void ValidateCommand(string path, StepCommand command, StepConnector? connector = null)
    {
        if (connector is { RequiresDatabase: true })
        {
            ValidateTemplates(path + ".command", command.Argv, isScalar: true);
            return;
        }

        if (FindNode(path + ".sql") is not null)
            AddError(path + ".sql", "Only the rollback of a step with `sql` can have `sql`.");
        path += ".command";
        var node = FindNode(path);
        if (command.Shell)
        {
            if (node is RawList)
                AddError(path, "With shell: true, the command must be a string, not a list.");
            else if (ValidateScript(command.Argv[0]) is { } problem)
                AddError(path, $"Not safe in a script: {problem}.");
        }
        else if (node is RawScalar)
        {
            AddError(path, "This step cannot run a script, because of its connector or shell: false. Write the command as a list of arguments.");
        }
        else if (node is RawList { Items.Count: > 0 })
        {
            ValidateArgumentList(path, command.Argv);
        }

        ValidateTemplates(path, command.Argv, isScalar: node is RawScalar, connector);
    }

    private void ValidateTerminal(string path, RunbookStep step)
    {
        if (!isStored && (_terminals ??= new(IsInjectionSafe)).ValidateStep(step) is { } problem)
            AddError(path + ".command", problem);
    }

    private void ValidateArgumentList(string path, IReadOnlyList<string> argv)
    {
        if (argv.Count > 0 && argv[0].Length == 0)
            AddError(path + "[0]", "The program name is empty.");
        if (argv.Count > 0 && InputTemplateParser.HasTemplate(argv[0]))
            AddError(path + "[0]", "The program name cannot come from an input.");
        var rejected = TemplateQuotingAnalyzer.AnalyzeArguments(argv, IsInjectionSafe).FindAll(p => p.Problem is not null);
        foreach (var place in rejected)
            AddError($"{path}[{place.ArgumentIndex}]", AppendRestrictionHint(place.Problem!));
        if (rejected.Count > 0)
            return;
        // Try several list sizes, because a list's length must not shift later arguments into an unsafe position.
        var samples = ListInputExpander
            .GenerateSampleValueSets([.. argv], _listInputs.Contains)
            .SelectMany(s => TemplateQuotingAnalyzer.AnalyzeArguments(ListInputExpander.ExpandArguments([.. argv], s).Texts, IsInjectionSafe));
        if (samples.FirstOrDefault(p => p.Problem is not null) is { } shifted)
            AddError(path, AppendRestrictionHint(shifted.Problem!));
    }

    private string? ValidateScript(string script)
    {
        if (ShellInputBinder.ValidateTemplates(script, IsInjectionSafe) is { } problem)
            return problem;
        var samples = ListInputExpander.GenerateSampleValueSets([script], _listInputs.Contains).ToList();
        if (samples.Count > 0 && ShebangInterpreter.FromScript(script) is { IsShell: false } interpreter)
            return $"a list input cannot be used in a {interpreter.Program} script; write the command as a list so that each item becomes one "
                + "argument";
        return ListInputExpander.ValidateListPlacement([script], isScript: true, _listInputs.Contains)
            ?? samples.Select(s => ShellInputBinder.ValidateTemplates(ListInputExpander.ExpandScript(script, s).Script, IsInjectionSafe))
                .FirstOrDefault(p => p is not null);
    }

    private static string AppendRestrictionHint(string problem) =>
        $"{char.ToUpperInvariant(problem[0])}{problem[1..]}. {SafeInputClassifier.RestrictionHint}.";
}
