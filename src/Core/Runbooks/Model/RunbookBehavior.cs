using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>The part of a runbook that decides what runs on a host: everything except descriptions and the choice of hosts.</summary>
public sealed class RunbookBehavior(Runbook runbook)
{
    private readonly List<RunbookStep> _steps = [.. runbook.EnumerateAllSteps().Select(entry => entry.Step)];

    private readonly Runbook _bare = runbook with
    {
        Title = "",
        Description = null,
        Owner = null,
        Tags = [],
        Match = null,
        Uses = [],
        Inputs = [],
        Arguments = [.. runbook.Arguments.Select(argument => argument with { Description = null })],
        Prechecks = [.. runbook.Prechecks.Select(Strip)],
        Steps = [.. runbook.Steps.Select(Strip)],
        Postchecks = [.. runbook.Postchecks.Select(Strip)],
    };

    /// <summary>The inputs that select hosts.</summary>
    public IReadOnlyList<string> HostInputs => field ??= [.. runbook.Inputs.Where(SelectsHosts).Select(input => input.Name)];

    /// <summary>The inputs that select hosts, and affect nothing else.</summary>
    public IReadOnlyList<string> HostOnlyInputs => field ??= [.. HostInputs.Where(name => !AffectsCommands(name))];

    /// <summary>The text and number inputs that are used only as parameters of SQL on a database of the inventory.</summary>
    public IReadOnlyList<string> SqlOnlyInputs => field ??= ListSqlOnlyInputs();

    /// <summary>Whether the author asked for waves or canaries.</summary>
    public bool IsRollout => _steps.Exists(step => step.Wave is not null || step.Rollout.Canary > 0 || IsPartOfFleet(step.Rollout.AtOnce));

    public string ComputeDigest()
    {
        var inputs = runbook.Inputs.Where(input => !HostOnlyInputs.Contains(input.Name)).Select(input => input with { Description = null });
        return CanonicalRunbookSerializer.ComputeDigest(_bare with { Inputs = [.. inputs] });
    }

    private static bool IsPartOfFleet(HostCountOrPercent count) => count != RolloutRule.Default.AtOnce && count != new HostCountOrPercent(100, true);

    // Within a rolling update, a step's selector also determines whether it follows the waves.
    private static RunbookStep Strip(RunbookStep step) => step with
    {
        Name = "",
        Description = null,
        Hosts = step.Hosts.IsEmpty || step.Wave?.Hosts.SequenceEqual(step.Hosts) == false ? step.Hosts : ["*"],
        Wave = step.Wave is { } wave ? wave with { Name = "", Hosts = ["*"] } : null,
    };

    private static bool Mentions(string text, string input) =>
        Regex.IsMatch(text, $@"inputs\.{Regex.Escape(input)}\b", RegexOptions.None, Regex.InfiniteMatchTimeout);

    private List<string> ListSqlOnlyInputs()
    {
        var withoutSql = new RunbookBehavior(runbook with
        {
            Prechecks = [.. runbook.Prechecks.Select(RemoveSql)],
            Steps = [.. runbook.Steps.Select(RemoveSql)],
            Postchecks = [.. runbook.Postchecks.Select(RemoveSql)],
        });
        return
        [
            .. runbook.Inputs.Where(input => input.Type is InputType.String or InputType.Integer or InputType.Number)
                .Select(input => input.Name)
                .Where(name => AffectsCommands(name) && !withoutSql.AffectsCommands(name) && !HostInputs.Contains(name)),
        ];

        static RunbookStep RemoveSql(RunbookStep step)
        {
            if (!DatabaseStepFields.HasSql(step))
                return step;
            var empty = step.Command with { Argv = ["SELECT 1"] };
            return step with { Command = empty, Preview = step.Preview is { IsAuto: true } ? null : step.Preview };
        }
    }

    private bool SelectsHosts(InputDeclaration input) => input.Type == InputType.Hosts
        || _steps.SelectMany(step => step.Hosts.Concat(step.Wave?.Hosts ?? [])).Any(selector => Mentions(selector, input.Name));

    // A condition can also reach an input by its index.
    private bool AffectsCommands(string input) => Mentions(CanonicalRunbookSerializer.ToJson(_bare), input)
        || _steps.Exists(step => step.When?.Replace("inputs.", "", StringComparison.Ordinal).Contains("inputs", StringComparison.Ordinal) == true);
}
