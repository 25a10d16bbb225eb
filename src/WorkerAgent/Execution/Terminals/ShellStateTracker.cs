using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Terminals;

/// <summary>Decrypts the secrets in one step execution's shell state, and collects and seals the changes that the step makes.</summary>
/// <param name="key">The run's key, or empty if the server has none.</param>
internal sealed class ShellStateTracker(PlannedStep step, bool isRollback, ReadOnlyMemory<byte> key, Redactor redactor) : IDisposable
{
    private const string MissingKeyProblem = "it is a secret, and the server has no encryption key for it. Set CAVRA_SECRETS__KEY_FILE on every server";

    private readonly Dictionary<(string Name, string SealedValue), byte[]> _secrets = [];
    private readonly SortedDictionary<string, ImmutableArray<ShellVariable>> _changes = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();

    /// <summary>Recognizes secrets, but not the private values that the step's own redactor also masks.</summary>
    private Redactor? _detector;

    /// <summary>Decrypts the secrets for these machines and masks them in the step's output. Returns an error message, or null.</summary>
    internal string? OpenSecrets(IReadOnlyList<string> machines)
    {
        foreach (var variable in machines.SelectMany(GetSealedVariables).Distinct())
        {
            if (ShellStateCipher.Decrypt(key.Span, variable.Name, variable.SealedValue!) is not { } value)
                return $"${variable.Name} cannot be decrypted with this run's key";
            _secrets[(variable.Name, variable.SealedValue!)] = value;
            if (step.Terminal!.Line is null
                && TerminalStepBinder.ValidateOperands(isRollback ? step.Rollback!.Command : step.Command, [Reveal(variable)]) is not null)
                return $"the secret value of ${variable.Name} would change what the command does, for example by being parsed as a command-line option";
            try
            {
                redactor.RegisterSecret("$" + variable.Name, value);
            }
            catch (SecretRefusedException error) when (error.Code == "too_many_secrets" && step.Terminal.Line is not null)
            {
                // A sourced file can have more settings than a step can have credentials.
                redactor.AddPrivateValues([Reveal(variable).Value!]);
            }
            catch (SecretRefusedException error) when (error.Code != "secret_too_short")
            {
                return error.Message;
            }
            catch (SecretRefusedException)
            {
                // Masking a value this short would hide ordinary output.
            }
        }

        if (step.Privacy is { ShowsValues: false })
            MaskPrivateValues(machines);
        return null;
    }

    /// <summary>Returns the step with the opened secrets as ordinary values, or null if it has none. Only the policy check may see it.</summary>
    internal PlannedStep? RevealStep()
    {
        ImmutableArray<ShellState> RevealOpened(ImmutableArray<ShellState> states) =>
            ShellStates.MapVariables(states, v => v.SealedValue is { } value && _secrets.ContainsKey((v.Name, value)) ? Reveal(v) : v);

        return _secrets.Count == 0 || step.Terminal is not { } terminal
            ? null
            : step with { Terminal = terminal with { State = RevealOpened(terminal.State), Changes = RevealOpened(terminal.Changes) } };
    }

    /// <summary>Returns the environment variables that deliver a machine's secrets, in the order of its connector call.</summary>
    internal IEnumerable<SecretVariable> GetSecretVariables(string machine) => GetSealedVariables(machine)
        .Select(v => new SecretVariable(ShellRestoreScript.GetSecretVariableName(v.Name), _secrets[(v.Name, v.SealedValue!)]));

    /// <summary>Records what the command changed on one machine. Records nothing if a snapshot is missing.</summary>
    internal void RecordSnapshots(string machine, byte[]? first, byte[]? last, bool isSuccess)
    {
        var saves = step.Terminal!.Saves;
        var (savesAll, isNotebook) = (saves.Contains(ShellVariable.Any), step.Terminal.Scope is not null);
        if (ShellSnapshotParser.ParseSnapshot(first) is not { } before || ShellSnapshotParser.ParseSnapshot(last) is not { } after
            || (savesAll && !isSuccess && !isNotebook))
            return;
        var restored = StepShellState.GetVariables(step, machine, isRollback: false);
        // Any successful `cd` sets OLDPWD. Without it, the script stopped because the directory to restore no longer exists.
        if (isNotebook && !isSuccess && (savesAll || saves.Contains(ShellVariable.Directory)) && restored.Any(v => v.Name == ShellVariable.Directory)
            && after.GetValueOrDefault("OLDPWD")?.Value is null)
            return;
        // The first snapshot precedes the assignments that restore the state.
        foreach (var variable in restored)
            before[variable.Name] = Reveal(variable) with { IsPrivate = false };
        var changed = new List<ShellVariable>();
        foreach (var name in savesAll ? before.Keys.Union(after.Keys, StringComparer.Ordinal) : saves)
        {
            var variable = after.GetValueOrDefault(name) ?? new(name);
            // As in a terminal, a notebook keeps what a failed block did set. The script may have stopped before it restored the rest.
            if (isNotebook && !isSuccess && variable is { Value: null, Items.IsDefault: true, Problem: null })
                continue;
            // A step that starts with an absolute `cd` does not receive the directory, so report it even if it equals the default.
            if (!variable.Equals(before.GetValueOrDefault(name) ?? new(name))
                || (name == ShellVariable.Directory && isSuccess && saves.Contains(name)))
                changed.Add(variable);
            else if (!isSuccess && !isNotebook)
                changed.Add(ShellStates.CreateMissing(name, $"step {step.Number} failed before setting it"));
        }

        lock (_lock)
            _changes[machine] = ShellStates.ApplyChanges([], PrivateValues.MarkChanges(step, machine, changed.Select(v => SealIfSecret(v, changed))));
    }

    /// <summary>Records what a line of a shell has changed on one host, and returns the notices for its author.</summary>
    internal string RecordLine(string host, byte[]? first, byte[]? last)
    {
        if (ShellSnapshotParser.ParseSnapshot(first) is not { } before || ShellSnapshotParser.ParseSnapshot(last) is not { } after)
            return "";
        var line = new LineChanges(step, before, after);
        var changed = line.List();
        var withSecrets = changed.Select(v => line.IsConfidential(v) ? Seal(v) : SealIfSecret(v, changed));
        lock (_lock)
            _changes[host] = ShellStates.ApplyChanges([], PrivateValues.MarkChanges(step, host, withSecrets));
        return redactor.MaskText(string.Concat(line.ListNotices()));
    }

    /// <summary>Returns the changes on all machines, or a default array if there are none or they are too large to report.</summary>
    internal ImmutableArray<ShellState> GetChanges()
    {
        lock (_lock)
        {
            var changes = ShellStates.GroupByVariables(_changes.Select(c => (c.Key, c.Value)));
            return changes.IsEmpty || ShellStates.IsTooLarge(changes) ? default : changes;
        }
    }

    /// <summary>Encrypts the changes for the worker's journal. After a restart, only the server can decrypt them.</summary>
    internal ImmutableArray<ShellState> EncryptForJournal(ImmutableArray<ShellState> changes)
    {
        using var cipher = new ShellStorageCipher(key.Span);
        return cipher.Encrypt(changes, step.Command);
    }

    public void Dispose()
    {
        foreach (var value in _secrets.Values)
            Array.Clear(value);
        _detector?.Dispose();
    }

    private void MaskPrivateValues(IEnumerable<string> machines)
    {
        // A Kubernetes step observes the values of Secrets while it runs, and those must be sealed.
        _detector = step.Cluster is null ? redactor.CopyRegisteredSecrets() : null;
        var received = machines.SelectMany(machine => StepShellState.GetVariables(step, machine, isRollback)).Where(PrivateValues.IsHidden);
        redactor.AddPrivateValues(received.Select(Reveal).SelectMany(ShellStates.GetPlainValues).SelectMany(PrivateValues.ListParts));
    }

    private bool ContainsSecret(string text) => (_detector ?? redactor).ContainsSecret(text);

    private IEnumerable<ShellVariable> GetSealedVariables(string machine) =>
        StepShellState.GetVariables(step, machine, isRollback).Where(v => v.SealedValue is not null);

    private ShellVariable Reveal(ShellVariable variable) => variable.SealedValue is { } sealedValue
        ? variable with { Value = Encoding.UTF8.GetString(_secrets[(variable.Name, sealedValue)]), SealedValue = null }
        : variable;

    private ShellVariable SealIfSecret(ShellVariable variable, List<ShellVariable> changed)
    {
        // A value that contains another new secret, such as a URL with a password, is a secret too.
        var newSecrets = changed.Where(IsSecret).SelectMany(ShellStates.GetPlainValues).Where(v => v.Length >= Redactor.MinSecretLength).ToList();
        if (!IsSecret(variable) && !ShellStates.GetPlainValues(variable).Any(v => newSecrets.Exists(s => v.Contains(s, StringComparison.Ordinal))))
            return variable;
        return Seal(variable);
    }

    private ShellVariable Seal(ShellVariable variable)
    {
        var hidden = new ShellVariable(variable.Name) { Exported = variable.Exported };
        return variable.Value is null || variable.Name is ShellVariable.Directory or ShellVariable.Umask
                ? hidden with { Problem = "it contains a secret, and only ordinary string variables can pass secrets to later steps" }
            : key.IsEmpty ? hidden with { Problem = MissingKeyProblem }
            : hidden with { SealedValue = ShellStateCipher.Encrypt(key.Span, variable.Name, variable.Value) };
    }

    private bool IsSecret(ShellVariable variable) => ShellStates.GetPlainValues(variable).Any(value =>
        ShellVariableRules.IsSecretName(variable.Name) || ShellVariableRules.IsAssignedFromSecretSource(step.Command.Argv[0], variable.Name)
        // The redaction rules would take PWD for a password.
        || ContainsSecret(variable.Name is ShellVariable.Directory or "OLDPWD" ? value : $"{variable.Name}={value}")
        || ContainsSecret(value));
}
