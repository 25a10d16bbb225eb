using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Validates command syntax and ensures that input values in commands cannot run as code.</summary>
internal sealed partial class RunbookRules
{
    private ImmutableHashSet<string> _harmless = [];
    private ImmutableHashSet<string> _lists = [];

    private void CheckCommand(string path, StepCommand command, StepConnector? connector = null)
    {
        path += ".command";
        var written = Find(path);
        if (command.Shell)
        {
            if (written is RawList)
                Add(path, "With shell: true, the command must be a string, not a list.");
            else if (ScriptProblem(command.Argv[0]) is { } problem)
                Add(path, $"Not safe with shell: true: {problem}.");
        }
        else if (written is RawScalar)
        {
            Add(path, "The command must be a list of arguments. To run a string with /bin/sh -c, set shell: true.");
        }
        else if (written is RawList { Items.Count: > 0 })
        {
            CheckArgv(path, command.Argv);
        }

        CheckTemplates(path, command.Argv, single: written is RawScalar, connector);
    }

    private void CheckArgv(string path, IReadOnlyList<string> argv)
    {
        if (argv.Count > 0 && argv[0].Length == 0)
            Add(path + "[0]", "The program name is empty.");
        if (argv.Count > 0 && InputTemplate.HasTemplate(argv[0]))
            Add(path + "[0]", "The program name cannot come from an input.");
        var refused = InputPlaces.OfArguments(argv, IsHarmless).FindAll(p => p.Problem is not null);
        foreach (var place in refused)
            Add($"{path}[{place.Element}]", Advised(place.Problem!));
        if (refused.Count > 0)
            return;
        // Try several list sizes, because a list's length must not shift later arguments into an unsafe position.
        var shapes = ListInputs
            .Shapes([.. argv], _lists.Contains)
            .SelectMany(s => InputPlaces.OfArguments(ListInputs.Expand([.. argv], s).Texts, IsHarmless));
        if (shapes.FirstOrDefault(p => p.Problem is not null) is { } shifted)
            Add(path, Advised(shifted.Problem!));
    }

    private string? ScriptProblem(string script)
    {
        if (ShellInputs.Problem(script, IsHarmless) is { } problem)
            return problem;
        var shapes = ListInputs.Shapes([script], _lists.Contains).ToList();
        if (shapes.Count > 0 && ScriptInterpreter.Of(script) is { IsShell: false } interpreter)
            return $"a list input cannot be used in a {interpreter.Program} script; write the command as a list so that each item becomes one "
                + "argument";
        return ListInputs.PlaceProblem([script], isScript: true, _lists.Contains)
            ?? shapes.Select(s => ShellInputs.Problem(ListInputs.Expand(script, s).Script, IsHarmless)).FirstOrDefault(p => p is not null);
    }

    private static string Advised(string problem) => $"{char.ToUpperInvariant(problem[0])}{problem[1..]}. {HarmlessInputs.Advice}.";
}
