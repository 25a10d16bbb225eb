using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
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

    /// <summary>The maximum number of hosts that Ansible handles in parallel. Each fork is a process of about 40 MB.</summary>
    private const int MaxForks = 20;

    /// <summary>
    /// The maximum number of hosts for which SSH connections are kept open. Each one counts toward the sandbox's connection limit.
    /// </summary>
    private const int MaxPersistentConnections = 100;

    /// <summary>The directory into which the <c>start</c> script unpacks the step's folder.</summary>
    private const string FolderCopyPath = "/tmp/cavra-playbook/folder";

    /// <summary>Up to this size, unpacking a folder takes only a few milliseconds, so a cached copy would save nothing.</summary>
    private const int MaxDirectlyUnpackedBytes = 1024 * 1024;

    /// <summary>The embedded helper scripts that run with Ansible in the sandbox.</summary>
    private static readonly string[] HelperFiles =
    [
        "start", "ssh", "cavra.py", "cavra_checks.py", "cavra_delegates.py", "cavra_diff.py", "cavra_inventory.py", "cavra_progress.py",
        "cavra_requirements.py", "cavra_setup.py", "cavra_vault.py", "cavra_waves.py", "cavra_expressions.py", "cavra_fetch.py",
        "cavra_journal.py", "cavra_passwords.py", "cavra_reads.py", "cavra_scan.py", "cavra_sharing.py", "path-rsync", "path-ssh",
    ];

    /// <inheritdoc/>
    public override string Name => "ansible";

    /// <inheritdoc/>
    public override bool RequiresHosts => true;

    /// <inheritdoc/>
    public override bool HandlesMultipleHosts => true;

    /// <inheritdoc/>
    public override bool RequiresFolder => true;

    /// <inheritdoc/>
    internal override bool SupportsArtifacts => false;

    /// <summary>A playbook saves the files that it fetches.</summary>
    public override bool SavesUndeclaredArtifacts => true;

    /// <inheritdoc/>
    internal override bool UsesWorkFolderWithHosts => true;

    /// <summary>Limited because each certificate allows any command until the step ends.</summary>
    internal override TimeSpan? MaxCertificateStepTimeout => TimeSpan.FromHours(1);

    /// <inheritdoc/>
    internal override bool SupportsListInputs => false;

    /// <summary>
    /// Allows a list input as a value in a JSON object, as in <c>{"packages": {{inputs.packages}}}</c>. It is not allowed inside quotes,
    /// where the list's own quotes would end the string.
    /// </summary>
    internal override bool AllowsListsInArgument(string argument, Func<string, bool> isList) => argument.StartsWith('{')
        && InputTemplateParser.Parse(argument).OfType<TemplatePart.InputReference>().Where(input => isList(input.Name))
            .All(input => input.Index > 0 && argument[input.Index - 1] != '"');

    /// <inheritdoc/>
    public override ImmutableArray<BuiltInCapability> BuiltInCapabilities =>
    [
        new(Capability, "install Ansible on a worker (Debian package ansible-core) and restart the worker")
        {
            RequiredProgram = "ansible-playbook",
            IsOptional = true,
        },
    ];

    /// <inheritdoc/>
    public override ImmutableArray<string> GetRequiredCapabilities(PlannedStep step) => [Capability];

    /// <inheritdoc/>
    internal override IEnumerable<string> FindPlaybookDirectories(StepCommand command) =>
        (PlaybookCommandLine.Parse(command.Argv, out _)?.Playbooks ?? [""])
        .Select(playbook => string.Join('/', playbook.Split('/')[..^1].Where(part => part is not ("" or "." or ".."))));

    /// <summary>
    /// Warns approvers that the step's certificates allow any command. With other connectors, a certificate allows only the approved
    /// script.
    /// </summary>
    public override NamedValue? GetDisplayNotice(PlannedStep step)
    {
        // Ignore jump hosts, whose certificates allow no commands.
        if (!step.AllHosts.Any(h => h.Certificate))
            return null;
        var (accounts, duration) = (step.Hosts.Where(h => h.Certificate).Select(h => h.User).Distinct(StringComparer.Ordinal),
            TimeSpan.FromSeconds(Math.Max(step.TimeoutSeconds, step.Rollback?.TimeoutSeconds ?? 0)));
        return new("login", $"with certificates that allow any command as {string.Join(", ", accounts)} on these hosts for the duration of the step "
            + $"(at most {DurationFormat.Format(duration)}), because Ansible's scripts are not known in advance");
    }

    /// <summary>Defaults to root for policy evaluation, because a playbook can switch users on its own.</summary>
    public override string? GetEffectiveUser(string? become) => become ?? "root";

    /// <inheritdoc/>
    public override StepCommand ToPolicyCommand(StepCommand command) => new() { Argv = [ProgramName, .. command.Argv] };

    /// <inheritdoc/>
    internal override StepCommand ToDisplayCommand(StepCommand command) => ToPolicyCommand(command);

    private const string ProgramName = "ansible-playbook";

    /// <inheritdoc/>
    public override string? ValidateCommand(StepCommand command) => PlaybookCommandLine.Parse(command.Argv, out var problem) is null ? problem : null;

    /// <summary>
    /// Substitutes inputs into the command. Values are JSON-escaped inside a JSON object. Elsewhere a value is a whole argument or the end
    /// of one.
    /// </summary>
    public override StepCommand SubstituteInputs(StepCommand command, IReadOnlyDictionary<string, string> inputs)
    {
        var jsonValues = inputs.ToDictionary(
            i => i.Key,
            i => ListInputExpander.IsList(i.Key, inputs)
                ? ListInputExpander.SerializeItems(ListInputExpander.ParseItems(i.Value)!)
                : AnsibleVariableFormatter.QuoteString(i.Value)[1..^1],
            StringComparer.Ordinal);
        return command with
        {
            Argv =
            [
                .. command.Argv.Select(word => TypedVariableBinder.SubstituteNonJsonValue(word, inputs)
                    ?? InputSubstitution.SubstituteInputs(word, word.StartsWith('{') ? jsonValues : inputs)),
            ],
        };
    }

    /// <inheritdoc/>
    internal override RunbookStep AddInputTypes(RunbookStep step, Runbook runbook)
    {
        var inputs = runbook.GetAllInputDeclarations();
        StepCommand AddTypes(StepCommand command) => TypedVariableBinder.AddTypedVariables(command, inputs);
        return step with
        {
            Command = AddTypes(step.Command),
            Rollback = step.Rollback is { } rollback ? rollback with { Command = AddTypes(rollback.Command) } : null,
            Preview = step.Preview is { } preview ? preview with { Command = AddTypes(preview.Command) } : null,
        };
    }

    /// <summary>
    /// Returns the arguments that must be the same for all hosts. Inline <c>--extra-vars</c> values are excluded, because they can differ
    /// per host.
    /// </summary>
    internal override IEnumerable<string> GetHostIndependentArguments(StepCommand command)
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
    internal override IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (step.Command.Shell)
        {
            yield return ("command", "With connector: ansible, the command must be a list: a playbook followed by options.");
            yield break;
        }

        var words = step.Command.Argv;
        // A command that contains templates is validated during planning, after inputs are substituted.
        if (!words.Any(InputTemplateParser.HasTemplate) && ValidateCommand(step.Command) is { } problem)
            yield return ("command", problem);
        else if (words.Where((_, i) => i > 0 && words[i - 1] is "-e" or "--extra-vars").Where(w => !InputTemplateParser.HasTemplate(w))
            .Select(PlaybookCommandLine.CheckForMultipleAssignments).FirstOrDefault(p => p is not null) is { } variableError)
            yield return ("command", variableError);
        if (step.Expect != new StepExpectation(0, null))
            yield return ("expect", "'expect' is not supported for playbooks. Ansible reports success or failure for each host.");
    }

    /// <inheritdoc/>
    public override ConnectorLaunch CreateLaunch(ConnectorCall call)
    {
        var playbook = PlaybookCommandLine.Parse(call.Command.Argv, out var problem) ?? throw new ArgumentException(problem, nameof(call));
        var folder = call.Step.Files.Single(f => f.Input == InputFile.StepFolderInputName);
        var variables = playbook.Variables.Select((text, i) => (Name: $"variables-{i}.yml", Text: text)).ToList();
        ImmutableArray<KnownHost> knownHosts = call.Step.Inventory.IsDefault ? [] : call.Step.Inventory;
        var hostVariables = call.PerHostCommands.IsDefault
            ? []
            : call.PerHostCommands.Select(c => PlaybookCommandLine.Parse(c.Argv, out _)!.Variables).ToList();
        var become = call.Become is { } account ? new[] { "--become", $"--become-user={account}" } : [];
        var forks = Math.Clamp(call.Hosts.Length, 1, MaxForks).ToString(CultureInfo.InvariantCulture);
        var access = new PlaybookNetworkAccess(call);
        var routes = access.Routes;
        return new ConnectorLaunch
        {
            Argv =
            [
                "/bin/sh", $"{ConnectorLaunch.FilesDirectory}/start", call.Nonce, folder.Path, forks, .. become, .. playbook.Options,
                .. variables.SelectMany(v => new[] { "-e", v.Text[0] == '@' ? v.Text : $"@{ConnectorLaunch.FilesDirectory}/{v.Name}" }),
                .. playbook.Playbooks,
            ],
            Files =
            [
                .. HelperFiles.Select(name => new ConnectorFile(name, ReadHelperFile(name))),
                new("inventory.yml", AnsibleInventoryWriter.BuildInventoryYaml(call.Step.Hosts, knownHosts)),
                new("credential-files", $"{CredentialPathExpression.ForStep(call.Step)}\n{CredentialPathExpression.Public}"),
                new("others", string.Concat(access.BlockedNames.Select(name => $" {name} "))),
                new("other-waves", string.Concat(access.UnreachableStepHostNames.Select(name => $" {name} "))),
                .. CreateRunFiles(call, playbook, access),
                .. SshClientConfigBuilder.BuildMultiHostFiles(
                    call.Step.Hosts, routes, persistConnections: call.Hosts.Length <= MaxPersistentConnections),
                .. variables.Index().Where(v => v.Item.Text[0] != '@').Select(v => new ConnectorFile(v.Item.Name, hostVariables.Count == 0
                    ? AnsibleVariableFormatter.BuildExtraVarsFile(v.Item.Text)
                    : AnsibleVariableFormatter.BuildPerHostExtraVarsFile(
                        v.Index, [.. call.Hosts.Zip(hostVariables, (host, hostValues) => (host.Name, hostValues[v.Index]))]))),
            ],
            // The sandbox's /tmp is in memory, and too small for a large folder.
            ScratchDirectory = folder.Size > InputFile.MaxBytes ? FolderCopyPath : null,
            UnpackedFolderPath = folder.Size > MaxDirectlyUnpackedBytes ? FolderCopyPath : null,
            InputScript = "",
            // With ControlPersist, one ssh process per host outlives Ansible.
            BackgroundProgram = "ssh",
            Network = access.Network,
            Routes = routes,
            WithheldCredentials = access.JumpHostKeys,
            ReportsPerHostStatus = true,
        };
    }

    /// <summary>Returns the files that tell the helper scripts which part of the step this process runs. Each has one entry per line.</summary>
    private static ConnectorFile[] CreateRunFiles(ConnectorCall call, PlaybookCommandLine playbook, PlaybookNetworkAccess access)
    {
        var waves = call.Waves.IsEmpty ? [[.. call.Hosts.Select(h => h.Name)]] : call.Waves;
        // A rollback runs on the hosts that the step may have changed, and must not be refused because the others are missing.
        var finished = call.IsRollback ? [] : call.Step.Hosts.Select(h => h.Name).Except(waves.SelectMany(wave => wave), StringComparer.Ordinal);
        var rolling = call.IsRollback || call.Step.Inventory.IsDefault ? [] : call.Step.Inventory.Where(h => h.IsInOtherWave).Select(h => h.Name);
        var rollback = call.Step.Rollback is { } planned ? PlaybookCommandLine.Parse(planned.Command.Argv, out _) : null;
        return
        [
            CreateListFile("hosts", call.Step.Hosts.Select(h => h.Name)),
            CreateListFile("limit", call.Hosts.Select(h => h.Name)),
            CreateListFile("waves", waves.Select(wave => string.Join(' ', wave))),
            CreateListFile("finished", finished),
            CreateListFile("rolling", rolling),
            CreateListFile("writable", call.Step.Writable),
            CreateListFile("requestable", access.RequestableHosts.Select(h => $"{h.Name} {h.Address}")),
            CreateListFile("inventories", playbook.Inventories),
            CreateListFile("rollback", rollback is null ? [] : rollback.Options.Concat(rollback.Playbooks)),
        ];

        static ConnectorFile CreateListFile(string name, IEnumerable<string> entries) =>
            new(name, string.Concat(entries.Select(entry => entry.ReplaceLineEndings(" ") + "\n")));
    }

    /// <inheritdoc/>
    public override ImmutableArray<string> GetHostEndpoints(ImmutableArray<PlannedHost> hosts) =>
        hosts.IsDefaultOrEmpty ? [] : [.. hosts.Select(h => SshClientConfigBuilder.GetFirstHopEndpoint(h)).Distinct(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public override ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit)
    {
        if (call.Host is { } host)
            return exit.HasHostStatus
                ? PlaybookFailureAnalyzer.CreateUnreachableFailure(host, exit)
                : PlaybookFailureAnalyzer.CreateNoMatchingPlayFailure(call, host);
        if (exit.ExitCode == 0 || exit.StopCause != StepStopCause.None)
            return null;
        return exit.HasHostStatus ? PlaybookFailureAnalyzer.FindFatalError(exit) : PlaybookFailureAnalyzer.CreateStartupFailure(exit);
    }

    private static string ReadHelperFile(string name)
    {
        using var resource = typeof(AnsibleConnector).Assembly.GetManifestResourceStream("ansible/" + name)!;
        using var reader = new StreamReader(resource);
        return reader.ReadToEnd();
    }
}
