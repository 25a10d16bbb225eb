using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// A playbook as its author wrote it, run by the worker's Ansible on the step's hosts: one process for as many of them as may run at once. The folder
/// that it needs goes with the step, and its digest is approved.
/// </summary>
public sealed class AnsibleConnector : StepConnector
{
    /// <summary>Capability of a worker that has Ansible.</summary>
    public const string Capability = "ansible";

    /// <summary>Capability of a worker whose playbooks log in by certificates.</summary>
    private const string CertificateCapability = "ansible-certificates";

    /// <summary>Longest time of a step that logs in by certificates: each is good for every command until the step ends.</summary>
    public static readonly TimeSpan MostByCertificate = TimeSpan.FromHours(1);

    /// <summary>Hosts that Ansible works on at once: each is a process of some 40 MB.</summary>
    private const int MostForks = 20;

    /// <summary>Each connection that Ansible keeps is one of the few that a sandbox may have.</summary>
    private const int MostKept = 100;

    /// <summary>The embedded files that run beside Ansible in the sandbox.</summary>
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

    /// <summary>In an object of JSON a list is one, as <c>{"packages": {{inputs.packages}}}</c>. Between quotes it would end the text.</summary>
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

    /// <summary>Elsewhere a certificate allows the approved script alone, so people must see that this one does not.</summary>
    public override NamedValue? Note(PlannedStep step)
    {
        // That of a jump host allows no command.
        if (step.Hosts.IsDefault || !step.Hosts.Any(h => h.Certificate))
            return null;
        var (accounts, time) = (step.Hosts.Where(h => h.Certificate).Select(h => h.User).Distinct(StringComparer.Ordinal),
            TimeSpan.FromSeconds(Math.Max(step.TimeoutSeconds, step.Rollback?.TimeoutSeconds ?? 0)));
        return new("login", $"with certificates that allow any command as {string.Join(", ", accounts)} on these hosts for the duration of the step "
            + $"(at most {DurationText.Format(time)}), because Ansible's scripts are not known in advance");
    }

    private static bool TakesCertificates(PlannedStep step) => !step.Hosts.IsDefault && step.Hosts.Any(h => h.Way.Any(way => way.Certificate));

    /// <summary>Its plays take other accounts by themselves, so it is judged as one that becomes root.</summary>
    public override string? AccountOf(string? become) => become ?? "root";

    /// <inheritdoc/>
    public override StepCommand Judged(StepCommand command) => new() { Argv = [ProgramName, .. command.Argv] };

    private const string ProgramName = "ansible-playbook";

    /// <inheritdoc/>
    public override string? CommandProblem(StepCommand command) => PlaybookCall.Read(command.Argv, out var problem) is null ? problem : null;

    /// <summary>In an object of JSON a value is escaped; elsewhere it is a word of its own, or the end of one.</summary>
    public override StepCommand Fill(StepCommand command, IReadOnlyDictionary<string, string> inputs)
    {
        var inJson = inputs.ToDictionary(
            i => i.Key,
            i => ListInputs.IsList(i.Key, inputs) ? ListInputs.Write(ListInputs.Read(i.Value)!) : PlaybookVariables.Quoted(i.Value)[1..^1],
            StringComparer.Ordinal);
        return command with { Argv = [.. command.Argv.Select(word => InputSubstitution.Fill(word, word.StartsWith('{') ? inJson : inputs))] };
    }

    /// <summary>A variable can have another value on each host.</summary>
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
        // What inputs make of it is looked at when the plan is made.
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
