using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Table;

/// <summary>The jobs on an SSH host.</summary>
internal static class HostFeatures
{
    /// <summary>The small transfer in a comparison of memory, in kilobytes. Ten times as much fits into a folder.</summary>
    internal const int MemoryKilobytes = 40_000;

    private const string Do = """cavra do web-1 "$(<command)" """;
    private const string Ssh = """ssh web-1 "$(<command)" """;
    private const string PlaceText = """cp lines.txt "$HOST_HOME/" """;
    private const string PlaceBytes = """rm -rf got copy.bin; cp files/data.bin "$HOST_HOME/" """;
    private const string PlaceSettings = "ssh web-1 'cat >app.conf' <lines.txt";
    private const string Edit = "sed -i 1s/item/edited/ /home/deploy/app.conf";
    private const string IsEdited = """sed 1s/item/edited/ lines.txt | cmp - "$HOST_HOME/app.conf" """;

    private static readonly Feature Read = new("host-read", LabTarget.Host, "lines", 1, 50_000)
    {
        Generate = input => WriteTextAndCommand(input, "cat /home/deploy/lines.txt"),
        Reset = PlaceText,
        Plain = Ssh,
        Interfaces =
        [
            Via.Cli(Do), Via.Prompt("web-1"), Via.Wrap(Ssh) with { MaxSmallRatio = 1 }, Via.ApiCommand("hosts", "web-1"),
            Via.McpRead("hosts", "web-1").SmallOnly, Via.ConsoleCommand("/", "web-1"),
        ],
    };

    private static readonly Feature Change = new("host-change", LabTarget.Host, "lines", 10, 5_000)
    {
        Generate = input => WriteTextAndCommand(input, Edit),
        Reset = PlaceSettings,
        Plain = Ssh,
        Interfaces =
        [
            Via.Cli(Do), Via.Prompt("web-1", "{command}\n:submit"), Via.Wrap(Ssh), Via.ApiCommand("hosts", "web-1"), Via.McpChange("hosts", "web-1"),
        ],
        Check = IsEdited,
        IsUndoable = true,
    };

    private static readonly Feature Editor = Change with
    {
        Name = "host-edit",
        Plain = "scp web-1:app.conf draft; sed -i 1s/item/edited/ draft; scp draft web-1:app.conf",
        Interfaces =
        [
            Via.Cli("EDITOR='sed -i 1s/item/edited/' cavra edit web-1:/home/deploy/app.conf"),
            Via.Mcp("edit_file", _ => new()
            {
                ["host"] = "web-1", ["path"] = "/home/deploy/app.conf", ["old_text"] = "item1x", ["new_text"] = "edited1x",
                ["reason"] = "Benchmark", ["ticket_id"] = "BENCH-1",
            }),
        ],
    };

    private static readonly Feature Undo = Change with
    {
        Name = "host-undo",
        Reset = $"""
            {PlaceSettings}; {PlaceText}
            cavra do -o json web-1 "$(<command)" | jq -s 'map(.session_id) | max' >run
            """,
        Plain = "ssh web-1 cp lines.txt app.conf",
        Interfaces = [Via.Cli("""cavra run undo "$(<run)" --watch""")],
        Check = """cmp lines.txt "$HOST_HOME/app.conf" """,
        IsUndoable = false,
    };

    private static readonly Feature Upload = new("host-upload", LabTarget.Host, "kB", 100, 100_000)
    {
        Generate = input => input.WriteBytes(),
        Reset = """rm -f "$HOST_HOME/copy.bin" """,
        Plain = "scp files/data.bin web-1:copy.bin",
        Interfaces =
        [
            Via.Cli("cavra cp files/data.bin web-1:copy.bin"), Via.Prompt("web-1", ":put files/data.bin copy.bin\n:submit"),
            Via.Wrap("scp files/data.bin web-1:copy.bin"),
        ],
        Check = """cmp files/data.bin "$HOST_HOME/copy.bin" """,
        MaxRatios = [2, 2],
    };

    private static readonly Feature PipedInput = Upload with
    {
        Name = "host-stdin",
        Plain = "cat files/data.bin | ssh web-1 'cat >copy.bin'",
        Interfaces =
            [Via.Cli("cat files/data.bin | cavra do web-1 'cat >copy.bin'"), Via.Wrap("cat files/data.bin | ssh web-1 'cat >copy.bin'")],
    };

    private static readonly Feature Download = Upload with
    {
        Name = "host-download",
        Reset = PlaceBytes,
        Plain = "scp web-1:data.bin copy.bin",
        Interfaces =
            [Via.Cli("cavra cp web-1:data.bin copy.bin"), Via.Prompt("web-1", ":get data.bin copy.bin"), Via.Wrap("scp web-1:data.bin copy.bin")],
        Check = "cmp files/data.bin copy.bin",
    };

    private static readonly Feature Artifact = Download with
    {
        Name = "host-artifact",
        Setup = """
            echo '{title: Keep a file, hosts: web-1, steps: [{command: [ls, data.bin], keep: [data.bin]}]}' >rb-artifact.yaml
            as_admin cavra runbook apply rb-artifact.yaml
            """,
        Plain = "mkdir -p got/web-1; scp web-1:data.bin got/web-1/",
        Interfaces = [Via.Cli("cavra run start rb-artifact --ticket ARTIFACT-1 --watch; cavra run files ARTIFACT-1 --to got")],
        Check = "cmp files/data.bin got/web-1/data.bin",
    };

    private static readonly Feature Folder = new("host-folder", LabTarget.Host, "files", 20, 2_000)
    {
        Generate = input => input.WriteFiles(),
        Reset = """rm -rf "$HOST_HOME/copy" """,
        Plain = """rsync -r -e "ssh -F $SSH_CONFIG" files/ web-1:copy""",
        Interfaces = [Via.Cli("cavra do --hosts web-1 --folder files -- cp -r . /home/deploy/copy")],
        Check = """diff -r files "$HOST_HOME/copy" """,
    };

    private static readonly Feature Runbook = new("host-runbook", LabTarget.Host, "steps", 2, 20)
    {
        Generate = input => input.WriteText(),
        Setup = """
            { printf 'title: Read lines\nhosts: web-1\nsteps:\n'; seq -f '  - command: [sed, -n, %.0fp, lines.txt]' "$N"; } >rb-lines.yaml
            as_admin cavra runbook apply rb-lines.yaml
            """,
        Reset = PlaceText,
        Plain = """for ((line = 1; line <= N; line++)); do ssh web-1 sed -n "${line}p" lines.txt; done""",
        Interfaces =
            [Via.Cli("cavra run start rb-lines --watch"), Via.ApiRun("/api/v1/executions", CreateStart), Via.McpRun(CreateStart)],
    };

    internal static Feature[] All =>
    [
        Read, Change, Editor, Undo, Upload, PipedInput, Download, Artifact, Folder, Runbook,
        PipedInput.ForMemory("memory-stdin", MemoryKilobytes), Upload.ForMemory("memory-upload", MemoryKilobytes),
        Download.ForMemory("memory-download", MemoryKilobytes), Artifact.ForMemory("memory-artifact", MemoryKilobytes),
    ];

    private static void WriteTextAndCommand(SeededInput input, string command)
    {
        input.WriteText();
        input.WriteCommand(command);
    }

    private static JsonObject CreateStart(FeatureWorkspace workspace) => new()
    {
        ["runbook_id"] = "rb-lines",
        ["ticket_id"] = $"LINES-{workspace.Size}",
        ["environment_profile"] = "prod-standard",
        ["reason"] = "Benchmark",
    };
}
