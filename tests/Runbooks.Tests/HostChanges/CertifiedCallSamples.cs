using Cavra.Actors.Hosts;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.HostChanges;

/// <summary>Steps for each kind of call that a login certificate covers.</summary>
internal static class CertifiedCallSamples
{
    public static readonly PlannedHost Host =
        new() { Name = "web", Address = "web", User = "deploy", KeyCredential = "", HostKeys = [], Certificate = true };

    private const string Patch = "/etc/a\n# version: 0123456789abcdef\n@@ -1 +1 @@\n-a\n+b\n";

    private const string Matches = """
        rm -rf /a /b/* && sudo rm -v /c/*; find /d -type d -empty -delete; find /e -mtime +1 -exec rm -rf {} \; ; chown -R web /f
        chmod -R 700 /g; sudo sh -c 'cd /h && rm *'; cp -r /i /j; tar xf /k.tar -C /l; pkill -HUP web; kill 7; sudo apt-get install -y jq
        """;

    private static readonly StepCommand Command = new() { Argv = ["true"] };

    private static readonly PlannedStep Plain = new()
    {
        Number = 1,
        Name = "",
        Phase = StepPhase.Main,
        Command = Command,
        Hosts = [Host],
        SandboxProfile = "",
        Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
        Digest = "",
    };

    private static readonly PlannedHostChange Change = new() { Account = "root", Items = [new("write", "/etc/a"), new("service", "web", "stop")] };
    private static readonly PlannedStep Saved = Plain with { Rollback = new(Command, 60, []) { Automatic = true }, HostChange = Change };
    private static readonly PlannedStep Guarded = Saved with { Guard = new(60) { Activation = "reload" }, Become = "root" };

    private static readonly PlannedStep Probed = Saved with
    {
        HostChange = Change with { IsExpandedOnHost = true, Probe = new() { Command = CreateScript(Matches), IsPrivileged = true } },
    };

    private static readonly PlannedUndo Undo = new(new(2), "2-0", [1], [1])
    {
        Older = [new(new(1), "1-0", [1], [])],
        Restarts = [new("service", "web", "reload")],
    };

    public static (PlannedStep Step, CertifiedCall Purpose) Get(string use) => use switch
    {
        "inspect" => (Saved with { IsDryRun = true }, CertifiedCall.Change),
        "save" or "restore" => (Saved, CertifiedCall.Change),
        "save file" => (Saved with { HostChange = Change with { Items = [Change.Items[0]] } }, CertifiedCall.Change),
        "save trees" => (Probed, CertifiedCall.Change),
        "observe" => (Saved with { HostChange = null }, CertifiedCall.Change),
        "undo" => (Saved with { Undo = Undo }, CertifiedCall.Step),
        "sources" => (Saved, CertifiedCall.Sources),
        "check" => (Probed with { IsDryRun = true }, CertifiedCall.UndoCheck),
        "list" => (Probed with { IsDryRun = true }, CertifiedCall.Step),
        "limit" => (Probed, CertifiedCall.Limited),
        "open" => (Plain with { Command = CreateScript("#!cavra open /etc/a") }, CertifiedCall.Step),
        "edit" => (Plain with { Command = CreateScript("#!cavra edit " + Patch) }, CertifiedCall.Step),
        "upload" => (Plain with { Copy = new("/etc/a", new("id", "a", 1, "hash", "644")) }, CertifiedCall.Step),
        "guard" => (Guarded, CertifiedCall.Guard),
        _ => throw new ArgumentOutOfRangeException(nameof(use)),
    };

    private static StepCommand CreateScript(string text) => new() { Argv = [text], Shell = true };
}
