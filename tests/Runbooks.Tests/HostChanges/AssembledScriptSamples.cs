using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.HostChanges;

/// <summary>The code that a worker sends to a host, for enough kinds of step to use every file of <c>Core/Hosts/Scripts</c>.</summary>
internal static partial class AssembledScriptSamples
{
    public static readonly Dictionary<string, string> Parts = typeof(HostScriptLibrary).Assembly.GetManifestResourceNames()
        .Where(name => name.StartsWith("changes/", StringComparison.Ordinal))
        .Select(name => Path.GetFileNameWithoutExtension(name))
        .ToDictionary(name => name, name => HostScriptLibrary.Load(name).Replace('\n', name == "pipeline" ? ' ' : '\n'));

    public static readonly string[] Uses =
    [
        "inspect", "save", "save file", "save trees", "restore", "observe", "undo", "sources", "check", "list", "limit", "open", "edit", "upload",
        "guard", "guard undo", "guarded undo", "inspection", "host test", "compose save", "compose list", "compose limit",
        "git list", "git save", "git pull", "merging undo", "per-file limit",
        "become", "typed sudo", "prompt", "search", "pipeline",
    ];

    private static readonly PlannedHost Host = CertifiedCallSamples.Host with { Certificate = false };

    /// <summary>Returns the programs of one call that consist of the parts. Most are quoted inside another.</summary>
    public static List<string> ListPrograms(string use) => FindPrograms(new SshConnector().CreateLaunch(CreateCall(use)).InputScript!);

    private static List<string> FindPrograms(string script)
    {
        var quoted = QuotedTextRegex().Matches(script).Select(match => match.Groups["text"].Value.Replace(@"'\''", "'", StringComparison.Ordinal));
        var inner = quoted.SelectMany(FindPrograms).ToList();
        if (inner.Count == 0 && !Parts.Values.Any(script.Contains))
            return [];
        return [script, .. inner];
    }

    private static ConnectorCall CreateCall(string use)
    {
        if (CreateNewerStep(use) is { } newer)
        {
            var host = Host with { SudoCredential = use == "typed sudo" ? "password" : null };
            return new(newer, newer.Command, host, "nonce") { Become = newer.Become };
        }

        var (step, purpose) = CertifiedCallSamples.Get(use);
        var calls = new CertifiedCallFactory(new() { Step = step, RunKey = "1-0" }, purpose, isRollback: use == "restore", "nonce");
        return calls.CreateCall() with { Host = Host };
    }

    private static PlannedStep? CreateNewerStep(string use)
    {
        var saved = CertifiedCallSamples.Get("save trees").Step;
        var guardedUndo = CertifiedCallSamples.Get("guard").Step with { Undo = CertifiedCallSamples.Get("undo").Step.Undo };
        var undo = CertifiedCallSamples.Get("undo").Step;
        var compose = saved with
        {
            OnUnhealthy = OnUnhealthy.Wait,
            HostChange = new()
            {
                Items = [new("service", "compose in /srv", "restart", "up")],
                Probe = new() { Command = CreateScript("docker compose up -d; docker volume prune"), ListsContainers = true },
            },
        };
        var inspection = new UnnumberedPreview
        {
            Command = saved.Command,
            Items = [new("write", "/etc/a")],
            Accounts = ["root"],
            ChecksUndo = true,
            Searches = [new("/etc", IsRecursive: true, [], [])],
            Mirrors = [new(null, null, ["-a", "--delete", "/srv/new/", "/srv/shop/"])],
        };
        return use switch
        {
            "guard undo" => GuardScript.CreateStep(guardedUndo, "1-0", Host),
            "guarded undo" => HostChangeScript.CreateStep(guardedUndo, "1-0", Host, isRollback: false),
            "merging undo" => HostChangeScript.CreateStep(
                undo with { Undo = undo.Undo! with { Staying = [new("3-0", 1, [Host.Name], [])] } }, "1-0", Host, isRollback: false),
            "inspection" => InspectionScript.CreateStep(saved with { Inspection = inspection }, Host),
            "host test" => InspectionScript.CreateStep(saved with { TestsHost = true }, Host),
            "compose save" => HostChangeScript.CreateStep(compose, "1-0", Host, isRollback: false),
            "compose list" => ProbeScript.CreateListStep(compose with { IsDryRun = true, OnUnhealthy = null }),
            "compose limit" => ProbeScript.CreateLimitedStep(compose),
            "git list" => ProbeScript.CreateListStep(
                saved with { HostChange = new() { Probe = new() { Command = CreateScript("git pull"), Level = ProgramSet.All.ToStored() } } }),
            "per-file limit" => ProbeScript.CreateLimitedStep(
                saved with { HostChange = new() { Probe = new() { Command = CreateScript("gzip /a/*"), Level = ProgramSet.All.ToStored() } } }),
            "git save" => HostChangeScript.CreateStep(
                saved with { HostChange = new() { Items = [new("checkout", "/srv/shop")], IsExpandedOnHost = true } }, "1-0", Host, isRollback: false),
            "git pull" => saved with { Command = CreateScript("git pull && true") },
            "search" => saved with { CredentialProtection = new([], [new(new FileSearch("/srv", IsRecursive: true, [], []))]) },
            "pipeline" => saved with { Command = CreateScript(DefaultShell.Apply("date | cat\ntrue")), ChecksPipelines = true },
            "become" => saved with { Become = "root" },
            "typed sudo" => saved with { Command = CreateScript("sudo true") },
            "prompt" => saved with
            {
                Command = CreateScript($"{AdHocScript.Header}eval \"$cavra_hooks\"\ntrue"),
                Terminal = new() { Line = new() { ReadsStatus = true } },
            },
            _ => null,
        };
    }

    private static StepCommand CreateScript(string text) => new() { Argv = [text], Shell = true };

    /// <summary>A value or argument of several lines, as <c>ShellQuoting.QuoteAlways</c> writes it.</summary>
    [GeneratedRegex(@"(?<=\w=|\w'? )'(?=(?:[^'\n]|'\\'')*\n)(?<text>(?>(?:[^']+|'\\'')*))'(?=[\s;]|$)", RegexOptions.None, 60_000)]
    private static partial Regex QuotedTextRegex();
}
