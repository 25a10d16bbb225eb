using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs.Secrets;

/// <summary>A use of a secret input that would reveal its value.</summary>
/// <param name="StepIndex">The position among all steps of the runbook, or null if the use is not in a step.</param>
internal sealed record SecretMisuse(string Name, int? StepIndex, string Message);

/// <summary>Finds the declarations and uses that cannot be kept secret.</summary>
internal static partial class SecretInputRules
{
    private const string PublicHint = "If the value is not a secret, add `secret: false` to the input.";

    /// <summary>Returns why a new runbook cannot declare the input, or null.</summary>
    public static string? FindDeclarationProblem(InputDeclaration input)
    {
        if (!SecretInputDetector.IsSecret(input))
            return null;
        if (input.Type is InputType.File or InputType.List || SecretInputDetector.HasKnownValues(input))
            return $"The secret input {input.Name} must be a string or a number, without an enum. --secret-file reads one from a file. {PublicHint}";
        return string.IsNullOrEmpty(input.Default)
            ? null
            : $"The secret input {input.Name} cannot have a default, because everyone can read the runbook. {PublicHint}";
    }

    /// <param name="secrets">The secret inputs, and the arguments that contain their values.</param>
    public static IEnumerable<SecretMisuse> FindMisuses(Runbook runbook, HashSet<string> secrets)
    {
        if (secrets.Count == 0)
            yield break;
        var lateArguments = DeferredArgumentResolver.MapOutputDependencies(runbook.Arguments);
        foreach (var input in runbook.GetAllInputDeclarations().Where(input => secrets.Contains(input.Name)))
        {
            if (input.Type == InputType.List)
                yield return new(input.Name, null, $"{input.Name} is secret, so it cannot be a list. {PublicHint}");
            else if (lateArguments.ContainsKey(input.Name))
                yield return new(input.Name, null, $"{input.Description} joins a secret input with the output of a step. Pass them separately.");
        }

        foreach (var (index, (_, step)) in runbook.EnumerateAllSteps().Index())
        {
            foreach (var (place, names) in ListPublicPlaces(step))
            {
                if (names.FirstOrDefault(secrets.Contains) is { } name)
                    yield return new(name, index, $"{InputTemplateParser.FormatTemplate(name)} is secret, so it cannot be used in {place}. {PublicHint}");
            }
        }
    }

    public static IEnumerable<StepCommand> ListCommands(RunbookStep step) =>
        new[] { step.Command, step.Rollback?.Command, step.Preview?.Command }.OfType<StepCommand>();

    /// <summary>Lists the parts of a step that everyone sees or that are needed for planning, with the names that they refer to.</summary>
    private static IEnumerable<(string Place, IEnumerable<string> Names)> ListPublicPlaces(RunbookStep step)
    {
        foreach (var (place, texts) in ListPublicFields(step).Concat(ListPublicArguments(step)))
            yield return (place, InputTemplateParser.GetReferencedNames(texts));
        if (step.When is not { } when || StepCondition.Parse(EmptinessTestRegex().Replace(when, "true"), out _, out _) is not { } condition)
            yield break;
        var inputs = condition.ReferencedNames.Select(name => name.Split('.')).Where(parts => parts is ["inputs", _]);
        yield return ("a condition, except to compare it with ''", inputs.Select(parts => parts[1]));
    }

    private static IEnumerable<(string Place, IEnumerable<string> Texts)> ListPublicFields(RunbookStep step)
    {
        // A description shows the placeholder.
        foreach (var field in StepFieldDefinitions.TemplatedFields.Where(field => field.Name != "description"))
            yield return (field.EffectDescription!, field.GetValues(step));
        yield return ("the hosts", step.Wave?.Hosts ?? []);
        if (step.Ask is not null)
            yield return ("a manual step", step.Command.Argv);
        if (step.Rollback is { Ask: not null } manual)
            yield return ("a manual rollback", manual.Command.Argv);
        if (step is { Cluster: not null, Preview.IsAuto: true })
            yield return ("a step with `preview: auto` on a cluster, whose dry run gets no secrets", step.Command.Argv);
    }

    private static IEnumerable<(string Place, IEnumerable<string> Texts)> ListPublicArguments(RunbookStep step)
    {
        if (StepConnectorRegistry.FindByName(step.Connector) is not { RequiresDatabase: false } connector)
            yield break;
        if (connector is { SupportsScripts: false, HandlesMultipleHosts: false })
            yield return ("the host of a URL", CommandUrlValidator.GetUrlHosts(step));
        foreach (var command in ListCommands(step).Where(command => !command.Argv.IsEmpty))
        {
            yield return ("a playbook's options, except in the variables of -e", connector.GetHostIndependentArguments(command));
            if (connector.SupportsScripts && !command.Shell)
                yield return ("the name of the program", [command.Argv[0]]);
            else if (command.Shell && ShebangInterpreter.FromScript(command.Argv[0]) is { IsShell: false } interpreter)
                yield return ($"the text of a {interpreter.Program} script", command.Argv);
        }
    }

    [GeneratedRegex(
        """\binputs\.\w+\s*[!=]=\s*(''|"")|\bhas\(inputs\.\w+\)|\b(size\(inputs\.\w+\)|inputs\.\w+\.size\(\))\s*(>|[!=]=)\s*0\b""",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking, Timeout.Infinite)]
    private static partial Regex EmptinessTestRegex();
}
