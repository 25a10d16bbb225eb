using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Terminals;

/// <summary>
/// Plans which shell state each step of a terminal receives and saves. The worker and each host have their own state. As with
/// <c>ssh HOST "COMMAND"</c>, a step on a host receives only those variables of the worker that it names.
/// </summary>
/// <param name="writesKnownState">
/// Whether a state that the text determines becomes part of the command that receives it, which can then be previewed and approved in advance.
/// </param>
/// <param name="usesOmittedInput">Tells whether a step has such an input. Only the sources of a later step reveal that it inherits the gap.</param>
internal sealed class TerminalPlanner(bool writesKnownState, Predicate<RunbookStep> usesOmittedInput)
{
    /// <summary>The start of a predicted value that is known only at run time.</summary>
    public const string PlaceholderPrefix = "value-from-step-";

    private const string DefaultDirectory = "/work";

    private readonly Dictionary<(string Name, string? Wave, int? Round), List<TerminalStep>> _terminals = [];
    private readonly Dictionary<int, TerminalStep> _steps = [];

    /// <summary>Adds the state that a step receives. Call it for each step in order, and then call <see cref="AddSavedNames"/>.</summary>
    /// <param name="problem">The reason why the step cannot behave as it would in a terminal, or null.</param>
    public PlannedStep AddExpectedState(PlannedStep planned, RunbookStep step, out string? problem)
    {
        problem = null;
        if (step.Terminal is not { } name || planned.Omitted is not null)
            return planned;
        var key = (name, step.Wave?.Key, step.Wave?.Round);
        var earlier = _terminals.TryGetValue(key, out var known) ? known : _terminals[key] = [];
        // A step that has gained a default rollback is added again.
        if (_steps.TryGetValue(planned.Number, out var replaced))
            earlier.Remove(replaced);
        var current = _steps[planned.Number] = new TerminalStep(planned, restoresWithoutState: writesKnownState);
        foreach (var source in earlier)
            current.ReceiveFrom(source, hasOwnDirectory: step.Cwd != DefaultDirectory);
        current.PlanRollback();
        problem = current.FindUnreachableVariable(earlier);
        earlier.Add(current);
        if (writesKnownState)
        {
            current.PredictResult(isCertain: !usesOmittedInput(step));
            planned = current.WriteKnownState();
        }

        current.MarkSavedNames();
        return planned with { Terminal = current.ToPlannedTerminal() };
    }

    /// <summary>Adds the names that later steps need from this step.</summary>
    public PlannedStep AddSavedNames(PlannedStep planned) =>
        _steps.TryGetValue(planned.Number, out var step) ? planned with { Terminal = step.ToPlannedTerminal() } : planned;

    /// <param name="restoresWithoutState">Whether an automatic rollback receives no state. Standing approvals cover plans in which it does.</param>
    private sealed class TerminalStep(PlannedStep planned, bool restoresWithoutState)
    {
        private readonly PlannedStep _planned = planned;
        private readonly ShellBlock _block = ShellBlock.Analyze(planned.Command);
        private readonly ShellBlock? _rollback =
            planned.Rollback is { } rollback && !(rollback.Automatic && restoresWithoutState) ? ShellBlock.Analyze(rollback.Command) : null;

        private readonly HashSet<string> _machines = [.. ShellStates.GetMachines(planned)];
        private readonly SortedDictionary<string, ShellVariable> _expected = new(StringComparer.Ordinal);
        private readonly SortedDictionary<string, ShellVariable> _changes = new(StringComparer.Ordinal);
        private readonly SortedSet<string> _saves = new(StringComparer.Ordinal);
        private readonly SortedSet<string> _fromWorker = new(StringComparer.Ordinal);
        private readonly List<(TerminalStep Source, string Name)> _received = [];

        /// <summary>The received values, as <see cref="ShellStatePredictor"/> describes them.</summary>
        private readonly Dictionary<string, string?> _known = new(StringComparer.Ordinal);

        /// <summary>The values that the step leaves, or null if it may not succeed or its command is not final.</summary>
        private Dictionary<string, string?>? _result;

        private bool CanFailAndContinue => _planned is { OnFailure: OnFailure.Continue } or { Expect.ExitCode: not 0 };

        private bool IsOnWorker => _planned.Hosts.IsDefaultOrEmpty;

        private ShellBlock[] Blocks => _rollback is null ? [_block] : [_block, _rollback];

        public PlannedTerminal? ToPlannedTerminal() => _saves.Count + _received.Count == 0 ? null : new()
        {
            Saves = [.. _saves],
            Sources = [.. _received.Select(entry => entry.Source._planned.Number).Distinct().Order()],
            Expected = [.. _expected.Values],
            FromWorker = [.. _fromWorker],
            ExpectedChanges = [.. _changes.Values],
        };

        public void ReceiveFrom(TerminalStep source, bool hasOwnDirectory)
        {
            var isSameMachine = _machines.Overlaps(source._machines);
            if (!isSameMachine && !source.IsOnWorker)
                return;
            var setsDirectory = hasOwnDirectory || Array.TrueForAll(Blocks, b => b.StartsWithAbsoluteDirectory);
            foreach (var name in source.ListOfferedNames(Blocks))
            {
                var isNeeded = isSameMachine
                    ? (name != ShellVariable.Directory || !setsDirectory || _block.MayRead(ShellVariableRules.PreviousDirectory))
                        && (source.AffectsEveryCommand(name) || _expected.ContainsKey(name) || Array.Exists(Blocks, b => b.MayRead(name)))
                    : Array.Exists(Blocks, b => b.NamesVariable(name)) && !ShellVariableRules.IsMachineSetting(name)
                        && name != ShellVariableRules.PreviousDirectory;
                if (!isNeeded)
                    continue;
                _expected[name] = source.PredictVariable(name, _expected.GetValueOrDefault(name));
                _received.Add((source, name));
                ReceiveKnownValue(source, name);
                if (!isSameMachine)
                    _fromWorker.Add(name);
            }
        }

        public void MarkSavedNames()
        {
            foreach (var (source, name) in _received)
                source._saves.Add(name);
        }

        public void PredictResult(bool isCertain)
        {
            if (!isCertain || CanFailAndContinue || _planned.Template is not (null or { Command: null, Cwd: null }))
                return;
            var start = new Dictionary<string, string?>(_known, StringComparer.Ordinal);
            if (IsOnWorker || _planned.WorkingDirectory != DefaultDirectory)
                start.TryAdd(ShellVariable.Directory, _planned.WorkingDirectory);
            _result = ShellStatePredictor.Predict(_planned.Command, _block, start);
        }

        /// <summary>Returns the step with its whole state in its commands, if that is known. It then receives nothing at run time.</summary>
        public PlannedStep WriteKnownState()
        {
            if (_received.Count == 0 || _known.ContainsValue(null) || _planned.Template is not (null or { Command: null, Rollback: null }))
                return _planned;

            // A credential that the step declares takes precedence.
            var variables = _known.Where(known => !_planned.Credentials.Any(use => use.Env == known.Key || use.PathEnv == known.Key))
                .Select(known => _expected[known.Key] with { Value = known.Value, SealedValue = null })
                .OrderBy(variable => variable.Name, StringComparer.Ordinal)
                .ToImmutableArray();
            if (NeedsExactChanges() || !AreSafeOperands(variables))
                return _planned;

            _received.Clear();
            _expected.Clear();
            _fromWorker.Clear();
            var step = _planned with { Command = ShellRestoreScript.WriteState(_planned.Command, variables) };
            if (step.Rollback is not { Automatic: false, Ask: null } rollback)
                return step;
            return step with { Rollback = rollback with { Command = ShellRestoreScript.WriteState(rollback.Command, variables) } };
        }

        public void PlanRollback()
        {
            if (_rollback is not { } rollback)
                return;
            foreach (var name in ListOfferedNames([rollback]).Where(n => AffectsEveryCommand(n) || rollback.MayRead(n)))
            {
                if (name == ShellVariable.Directory && rollback.StartsWithAbsoluteDirectory)
                    continue;
                _changes[name] = PredictVariable(name, _expected.GetValueOrDefault(name));
                _saves.Add(name);
            }
        }

        /// <summary>Describes a variable that the step reads but that was set only on other machines, or returns null.</summary>
        public string? FindUnreachableVariable(List<TerminalStep> earlier)
        {
            if (_expected.Count > 0 && _planned.Preview is not null)
                return "A step with a preview cannot use the variables or working directory of earlier steps. Set those values in both the step and its preview.";
            if (Array.Find(Blocks, b => b.UnsupportedInterpreter is not null) is { } other && _expected.Count + _changes.Count > 0)
                return $"A {other.UnsupportedInterpreter} script cannot receive the variables or working directory of earlier steps. Use bash or sh.";
            var names = Blocks.SelectMany(b => b.Expanded.Where(n => !b.Assigned.ContainsKey(n) && !_block.Assigned.ContainsKey(n)));
            foreach (var name in names.Where(n => !ShellVariableRules.IsMachineSetting(n)).Order(StringComparer.Ordinal))
            {
                var setters = earlier.FindAll(s => s._block.Assigned.ContainsKey(name));
                if (setters is not [.., { IsOnWorker: false } last])
                    continue;
                if (_machines.FirstOrDefault(m => IsOnWorker || !setters.Exists(s => s.IsOnWorker || s._machines.Contains(m))) is { } machine)
                    return $"Step {last._planned.Number} sets ${name} only on its own hosts, so the variable is not set on "
                        + $"{(IsOnWorker ? "the worker" : machine)}. Run both steps on the same hosts.";
            }

            return null;
        }

        private void ReceiveKnownValue(TerminalStep source, string name)
        {
            var hasRun = (source.IsOnWorker || _machines.IsSubsetOf(source._machines))
                && (source._planned.Template?.When is not { } condition || condition == _planned.Template?.When);
            if (!hasRun || source._result is not { } result || source._block.AssignsUnknownNames)
            {
                _known[name] = null;
            }
            else if (result.TryGetValue(name, out var value))
            {
                var dependsOnUser = name == ShellVariable.Directory && value is not ['/', ..];
                _known[name] = dependsOnUser && source._planned.Become != _planned.Become ? null : value;
            }
        }

        /// <summary>
        /// The worker takes a written value for one that the step has set. A rollback or a later step would then use it, although the
        /// step has unset it or has failed to replace it.
        /// </summary>
        private bool NeedsExactChanges()
        {
            var replacesValue = _block.AssignsUnknownNames || _block.Assigned.Keys.Any(_expected.ContainsKey);
            return replacesValue && (_changes.Count > 0 || CanFailAndContinue || _block.Calls.Contains("unset"));
        }

        /// <summary>A value that its author did not write out comes from an input, which must not become an option.</summary>
        private bool AreSafeOperands(ImmutableArray<ShellVariable> variables)
        {
            var derived = variables.RemoveAll(variable => variable.Value == _expected[variable.Name].Value);
            return new[] { _planned.Command, _planned.Rollback?.Command }.OfType<StepCommand>()
                .All(command => TerminalStepBinder.ValidateOperands(command, derived) is null);
        }

        private IEnumerable<string> ListOfferedNames(ShellBlock[] readers) => !_block.AssignsUnknownNames
            ? _block.Assigned.Keys
            : _block.Assigned.Keys.Union(readers.SelectMany(r => r.Expanded)
                .Where(n => ShellVariableRules.CanCarry(n) && !ShellVariableRules.IsMachineSetting(n)),
                StringComparer.Ordinal).Append(ShellVariable.Any);

        // After code that exports unknown names, any variable may be exported.
        private bool AffectsEveryCommand(string name) => name == ShellVariable.Any || ShellVariableRules.IsMachineSetting(name)
            || _block.Exported.Contains(name) || _expected.ContainsKey(ShellVariable.Any) || _expected.GetValueOrDefault(name) is { Exported: true };

        private ShellVariable PredictVariable(string name, ShellVariable? earlier)
        {
            if (name == ShellVariable.Any)
                return new(name) { Value = _block.RunsHiddenCode ? ShellRestoreScript.HiddenCodeMarker : earlier?.Value };
            var variable = new ShellVariable(name) { Exported = _block.Exported.Contains(name) || earlier is { Exported: true } };
            if (ShellVariableRules.IsSecretName(name) || ShellVariableRules.IsAssignedFromSecretSource(_planned.Command.Argv[0], name))
                return variable with { SealedValue = "" };
            var placeholder = string.Create(
                CultureInfo.InvariantCulture, $"{(name == ShellVariable.Directory ? "/" : "")}{PlaceholderPrefix}{_planned.Number}");
            return variable with { Value = _block.Assigned.GetValueOrDefault(name) is { Length: <= 1024 } constant ? constant : placeholder };
        }
    }
}
