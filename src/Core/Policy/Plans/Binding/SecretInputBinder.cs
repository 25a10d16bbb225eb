using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Binding;

/// <summary>Gives a step the secret inputs that it uses as sealed credentials, which are then leased and masked like stored ones.</summary>
/// <param name="secrets">The values by name.</param>
internal sealed class SecretInputBinder(CompileRequest request, IReadOnlyDictionary<string, string> secrets)
{
    private readonly Dictionary<string, CredentialUse> _credentials = new(StringComparer.Ordinal);

    /// <summary>The value of each credential, by ID.</summary>
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    /// <summary>Returns a credential for each form in which the step's commands need a secret.</summary>
    /// <param name="values">The value of each template, with placeholders for the secrets.</param>
    public IEnumerable<CredentialUse> ListCredentials(RunbookStep step, StepConnector connector, IReadOnlyDictionary<string, string> values)
    {
        // Only a database runs a dry run with the values.
        if (secrets.Count == 0 || (step.IsDryRun && !connector.RequiresDatabase))
            return [];
        return SecretInputRules.ListCommands(step).SelectMany(command => ListForms(command, connector, values))
            .Select(form => Seal(form.Key, form.Value)).Distinct();
    }

    /// <summary>Approvers do not see a secret, so its value must not change what a command does, or what policy says about it.</summary>
    public string? FindProblem(PlannedStep planned, RunbookStep step, StepConnector connector, IReadOnlyDictionary<string, string> values)
    {
        StepCommand[] commands = step.Rollback is { } written ? [step.Command, written.Command] : [step.Command];
        if (secrets.Count == 0 || commands.SelectMany(ListSecretNames).Distinct(StringComparer.Ordinal).ToList() is not [_, ..] names)
            return null;
        var real = values.ToImmutableDictionary(StringComparer.Ordinal).SetItems(secrets);
        var revealed = planned with
        {
            Command = Reveal(planned.Command, step.Command),
            Rollback = planned.Rollback is null ? null : planned.Rollback with { Command = Reveal(planned.Rollback.Command, commands[^1]) },
        };
        var changesCommand = Array.Exists(commands, command => StepLoop.Validate(connector, command, real, step.ForEach) is not null)
            || IsStricter(PolicyQuestion.ForStep(revealed, request.Profile), PolicyQuestion.ForStep(planned, request.Profile))
            || IsStricter(PolicyQuestion.ForRollback(revealed, request.Profile), PolicyQuestion.ForRollback(planned, request.Profile))
            || ListReadProofs(planned).Zip(ListReadProofs(revealed)).Any(proof => proof.First && !proof.Second);
        return changesCommand
            ? $"The secret value of {string.Join(" or ", names)} would change what the command does, for example as an option or a path."
            : null;

        StepCommand Reveal(StepCommand command, StepCommand template) => connector.SupportsScripts
            ? SecretStandIns.Assign(command, planned.Credentials, use => _values[use.Id])
            : StepLoop.Substitute(connector, template, real, step.ForEach);
    }

    /// <summary>Cavra derives what to save, list and roll back from the stand-ins, so none of that may depend on a secret.</summary>
    public static string? FindDerivedProblem(PlannedStep step)
    {
        if (!step.Credentials.Any(use => use.SealedValue is not null))
            return null;
        string[] derived = [.. HostChangeItems.Describe(step), .. step.HostChange?.Probe?.Command.Argv ?? [], .. step.Rollback?.Command.Argv ?? []];
        return Array.Exists(derived, text => text.Contains(SecretStandIns.PlainWord, StringComparison.Ordinal))
            ? "A secret input cannot name what an automatic preview or rollback covers. Write the rollback yourself, or add `secret: false`."
            : null;
    }

    private IEnumerable<string> ListSecretNames(StepCommand command) =>
        InputTemplateParser.GetReferencedNames(command.Argv).Where(secrets.ContainsKey);

    private IEnumerable<KeyValuePair<string, string>> ListForms(
        StepCommand command, StepConnector connector, IReadOnlyDictionary<string, string> values)
    {
        if (connector.RequiresDatabase)
            return secrets.Where(secret => command.Argv.Any(sql => sql.Contains(SqlSecretReferences.Format(secret.Key), StringComparison.Ordinal)));
        if (!connector.SupportsScripts || !ListSecretNames(command).Any())
            return ListSecretNames(command).Select(name => KeyValuePair.Create(name, secrets[name]));
        return InputSubstitution.ListOccurrences(command, values).Where(place => secrets.ContainsKey(place.Name))
            .Select(place => KeyValuePair.Create(place.SecretKey, place.QuoteValue(secrets[place.Name])));
    }

    private CredentialUse Seal(string key, string value)
    {
        if (_credentials.TryGetValue(key, out var known))
            return known;
        var id = SecretPlaceholder.GetCredentialId(key);
        _values[id] = value;
        var seconds = (int)StepCredential.MaxTtl.TotalSeconds;
        return _credentials[key] = new(id, SecretPlaceholder.GetVariable(key), seconds) { SealedValue = request.SecretCipher.SealForStep(id, value) };
    }

    private bool IsStricter(PolicyQuestion? revealed, PolicyQuestion? hidden)
    {
        if (revealed is null || hidden is null)
            return false;
        var real = PolicyEvaluator.Evaluate(revealed, request.Policy);
        var planned = PolicyEvaluator.Evaluate(hidden, request.Policy);
        return DecisionStrictnessComparer.GetStrictnessLevel(real) > DecisionStrictnessComparer.GetStrictnessLevel(planned)
            || real.Rules.Any(rule => !planned.Rules.Any(known => known.Id == rule.Id));
    }

    private bool[] ListReadProofs(PlannedStep step) =>
    [
        ReadOnlyStepAnalyzer.IsProvenReadOnly(step, request.Profile, request.Policy),
        ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, request.Profile, request.Policy),
    ];
}
