using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Runs an unmodified playbook on the step's hosts with the worker's Ansible, using one process for each batch of hosts. The playbook's
/// folder is sent with the step, and its digest is part of the approval.
/// </summary>
public sealed class AnsibleConnector : StepConnector
{
    /// <summary>The capability of a worker that has Ansible installed.</summary>
    public const string Capability = "ansible";

    /// <summary>The capability of a worker that supports SSH certificate login for playbooks.</summary>
    private const string CertificateCapability = "ansible-certificates";

    /// <summary>
    /// The maximum timeout of a step that logs in with certificates, because each certificate allows any command until the step ends.
    /// </summary>
    public static readonly TimeSpan MostByCertificate = TimeSpan.FromHours(1);

    /// <summary>The maximum number of hosts that Ansible handles in parallel. Each fork is a process of about 40 MB.</summary>
    private const int MostForks = 20;

    /// <summary>
    /// The maximum number of hosts for which SSH connections are kept open. Each one counts toward the sandbox's connection limit.
    /// </summary>
    private const int MostKept = 100;

    /// <summary>The embedded helper scripts that run with Ansible in the sandbox.</summary>
    private static readonly string[] MachineFiles =
        ["start", "ssh", "cavra.py", "cavra_diff.py", "cavra_progress.py", "cavra_setup.py", "cavra_vault.py"];

    /// <inheritdoc/>
    public override string Name => "ansible";

    /// <inheritdoc/>
    public override bool NeedsHosts => true;

    /// <inheritdoc/>
    public override bool TakesAllHosts => true;

    /// <inheritdoc/>
    public override bool NeedsFolder => true;

    /// <inheritdoc/>
    internal override bool LeavesFiles => false;

    /// <inheritdoc/>
    internal override bool TakesLists => false;

    /// <summary>
    /// Allows a list input as a value in a JSON object, as in <c>{"packages": {{inputs.packages}}}</c>. It is not allowed inside quotes,
    /// where the list's own quotes would end the string.
    /// </summary>
    internal override bool HoldsLists(string word, Func<string, bool> isList) => word.StartsWith('{')
        && InputTemplate.Parse(word).OfType<TemplatePart.Input>().Where(input => isList(input.Name))
            .All(input => input.Index > 0 && word[input.Index - 1] != '"');

    /// <inheritdoc/>
    public override ImmutableArray<OwnCapability> Offers =>
    [
        new(Capability, "install Ansible on a worker (Debian package ansible-core) and restart the worker")
        {
            Program = "ansible-playbook",
            IsOptional = true,
        },
        new(CertificateCapability) { Program = "ansible-playbook", IsOptional = true },
    ];

    /// <inheritdoc/>
    public override ImmutableArray<string> Capabilities(PlannedStep step) =>
        TakesCertificates(step) ? [Capability, CertificateCapability] : [Capability];

    /// <summary>
    /// Warns approvers that the step's certificates allow any command. With other connectors, a certificate allows only the approved
    /// script.
    /// </summary>
    public override NamedValue? Note(PlannedStep step)
    {
        // Ignore jump hosts, whose certificates allow no commands.
        if (step.Hosts.IsDefault || !step.Hosts.Any(h => h.Certificate))
            return null;
        var (accounts, time) = (step.Hosts.Where(h => h.Certificate).Select(h => h.User).Distinct(StringComparer.Ordinal),
            TimeSpan.FromSeconds(Math.Max(step.TimeoutSeconds, step.Rollback?.TimeoutSeconds ?? 0)));
        return new("login", $"with certificates that allow any command as {string.Join(", ", accounts)} on these hosts for the duration of the step "
            + $"(at most {DurationText.Format(time)}), because Ansible's scripts are not known in advance");
    }

    private static bool TakesCertificates(PlannedStep step) => !step.Hosts.IsDefault && step.Hosts.Any(h => h.Way.Any(way => way.Certificate));

    /// <summary>Defaults to root for policy evaluation, because a playbook can switch users on its own.</summary>
    public override string? AccountOf(string? become) => become ?? "root";

    /// <inheritdoc/>
    public override StepCommand Judged(StepCommand command) => new() { Argv = [ProgramName, .. command.Argv] };

    private const string ProgramName = "ansible-playbook";

    /// <inheritdoc/>
    public override string? CommandProblem(StepCommand command) => PlaybookCall.Read(command.Argv, out var problem) is null ? problem : null;

    /// <summary>
    /// Substitutes inputs into the command. Values are JSON-escaped inside a JSON object. Elsewhere a value is a whole argument or the end
    /// of one.
    /// </summary>
    public override StepCommand Fill(StepCommand command, IReadOnlyDictionary<string, string> inputs)
    {
        var inJson = inputs.ToDictionary(
            i => i.Key,
            i => ListInputs.IsList(i.Key, inputs) ? ListInputs.Write(ListInputs.Read(i.Value)!) : PlaybookVariables.Quoted(i.Value)[1..^1],
            StringComparer.Ordinal);
        return command with { Argv = [.. command.Argv.Select(word => InputSubstitution.Fill(word, word.StartsWith('{') ? inJson : inputs))] };
    }

    /// <summary>
    /// Returns the arguments that must be the same for all hosts. Inline <c>--extra-vars</c> values are excluded, because they can differ
    /// per host.
    /// </summary>
    internal override IEnumerable<string> SharedWords(StepCommand command)
    {
        const string Option = "--extra-vars";
        for (var i = 0; i < command.Argv.Length; i++)
        {
            var word = command.Argv[i];
            var value = i > 0 && command.Argv[i - 1] is "-e" or Option ? word
                : word.StartsWith(Option + "=", StringComparison.Ordinal) ? word[(Option.Length + 1)..]
                : null;
            if (value is null or ['@', ..])
                yield return word;
        }
    }

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> Problems(RunbookStep step)
    {
        if (step.Command.Shell)
        {
            yield return ("command", "With connector: ansible, the command must be a list: a playbook followed by options.");
            yield break;
        }

        var words = step.Command.Argv;
        // A command that contains templates is validated during planning, after inputs are substituted.
        if (!words.Any(InputTemplate.HasTemplate) && CommandProblem(step.Command) is { } problem)
            yield return ("command", problem);
        else if (words.Where((_, i) => i > 0 && words[i - 1] is "-e" or "--extra-vars").Where(w => !InputTemplate.HasTemplate(w))
            .Select(PlaybookCall.WrittenProblem).FirstOrDefault(p => p is not null) is { } variable)
            yield return ("command", variable);
        if (step.Expect != new StepExpectation(0, null))
            yield return ("expect", "'expect' is not supported for playbooks. Ansible reports success or failure for each host.");
    }

    /// <inheritdoc/>
    public override ConnectorLaunch Launch(ConnectorCall call)
    {
        var playbook = PlaybookCall.Read(call.Command.Argv, out var problem) ?? throw new ArgumentException(problem, nameof(call));
        var folder = call.Step.Files.Single(f => f.Input == InputFile.OfStep);
        var variables = playbook.Variables.Select((text, i) => (Name: $"variables-{i}.yml", Text: text)).ToList();
        ImmutableArray<KnownHost> others = call.Step.Inventory.IsDefault ? [] : call.Step.Inventory;
        var ofHosts = call.OfHosts.IsDefault ? [] : call.OfHosts.Select(c => PlaybookCall.Read(c.Argv, out _)!.Variables).ToList();
        var become = call.Become is { } account ? new[] { "--become", $"--become-user={account}" } : [];
        var forks = Math.Clamp(call.Hosts.Length, 1, MostForks).ToString(CultureInfo.InvariantCulture);
        var reach = new PlaybookReach(call);
        var routes = reach.Routes;
        return new ConnectorLaunch
        {
            Argv =
            [
                "/bin/sh", $"{ConnectorLaunch.Folder}/start", call.Nonce, folder.Path, "--forks", forks, .. become, .. playbook.Options,
                .. variables.SelectMany(v => new[] { "-e", v.Text[0] == '@' ? v.Text : $"@{ConnectorLaunch.Folder}/{v.Name}" }),
                .. playbook.Playbooks,
            ],
            Files =
            [
                .. MachineFiles.Select(name => new ConnectorFile(name, Machine(name))),
                new("inventory.yml", PlaybookInventory.Write(call.Step.Hosts, others)),
                new("others", string.Concat(reach.ForeignNames.Select(name => $" {name} "))),
                new("limit", string.Concat(call.Hosts.Select(h => h.Name + "\n"))),
                .. SshConfiguration.OfMany(call.Step.Hosts, routes, keeps: call.Hosts.Length <= MostKept),
                .. variables.Index().Where(v => v.Item.Text[0] != '@').Select(v => new ConnectorFile(v.Item.Name, ofHosts.Count == 0
                    ? PlaybookVariables.File(v.Item.Text)
                    : PlaybookVariables.FileOfHosts(v.Index, [.. call.Hosts.Zip(ofHosts, (host, own) => (host.Name, own[v.Index]))]))),
            ],
            Input = "",
            Network = reach.Network,
            Routes = routes,
            WithheldCredentials = reach.JumpHostKeys,
            TellsOfHosts = true,
        };
    }

    /// <inheritdoc/>
    public override ImmutableArray<string> NetworkOf(ImmutableArray<PlannedHost> hosts) =>
        hosts.IsDefaultOrEmpty ? [] : [.. hosts.Select(h => SshConfiguration.FirstStop(h)).Distinct(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public override ConnectorFailure? Failure(ConnectorCall call, ConnectorEnd end)
    {
        if (call.Host is { } host)
            return end.Told ? PlaybookFailure.Unreachable(host, end) : PlaybookFailure.NotNamed(call, host);
        if (end.ExitCode == 0 || end.EndedBy != StepStop.None)
            return null;
        return end.Told ? PlaybookFailure.FindFatalError(end) : PlaybookFailure.OfAll(end);
    }

    private static string Machine(string name)
    {
        using var resource = typeof(AnsibleConnector).Assembly.GetManifestResourceStream("ansible/" + name)!;
        using var reader = new StreamReader(resource);
        return reader.ReadToEnd();
    }
}
