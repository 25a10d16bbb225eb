using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>A job in a directory of a host. Its service starts unless the file <c>version</c> says <c>broken</c>.</summary>
internal abstract class HostScenario(int seed) : Scenario(seed)
{
    private protected const string Folder = $"/home/deploy/{Site}";
    private protected const string Restart = $"sudo systemctl restart app@{Site}";
    private protected const string FailingCopy = "cp missing copy";

    /// <summary>A program that Cavra does not know. It writes a file, and exits with its argument.</summary>
    private protected const string Migrate = "/home/deploy/migrate";

    private protected const string ReadFiles = """
        list() { find "$PWD" -mindepth 1 \( -name .git -o -name '.cavra-kept-*' \) -prune -o "$@"; }
        list -type f -printf '%p\ttype\tfile, mode %#m, owner %u:%g\n' -o -type l -printf '%p\ttype\tlink to %l, owner %u:%g\n'
        list -type f -exec awk 'FNR == 1 { printf "\n%s\tcontent\t", FILENAME } { printf "%s|", $0 }' {} +
        echo
        """;

    private protected const string ReadService = $"""
        if systemctl -q is-active app@{Site}; then printf 'service\tstate\tup\nservice\t~version\t%s\n' "$(cat /run/{Site})"; fi
        """;

    internal override async Task<JsonObject> RegisterAsync(ScenarioTargets targets, string site)
    {
        await targets.AddHostAsync(site, hasDocker: this is ComposeScenario);
        return new() { ["hosts"] = new JsonArray(site), ["cwd"] = Folder.Replace(Site, site, StringComparison.Ordinal) };
    }

    internal override Task<string> RunAsync(ScenarioTargets targets, string site, string script) => targets.RunOnHostAsync(
        $"mkdir -p {Folder}; cd {Folder}\n{script}".Replace(Site, site, StringComparison.Ordinal), hasDocker: this is ComposeScenario);

    internal override Task StopAsync(ScenarioTargets targets, string site) =>
        RunAsync(targets, site, $"sudo systemctl stop app@{Site}; sudo systemctl reset-failed app@{Site} || true");

    internal override void ReadPreview(StepClaims step, Prediction prediction) => new HostPreviewReader(prediction, step.Preview).Read();

    /// <summary>Sends the lines as <c>cavra do</c>, as its <c>--rollback auto</c> or as the queue of <c>cavra shell</c> would.</summary>
    private protected void PickCaller(bool canRequireRollback)
    {
        var caller = Pick("do", "do", "shell", "shell", "rollback");
        if (caller == "shell")
            LineFields["shell"] = new JsonObject { ["name"] = "prompt" };
        if (caller == "shell" && HasChance(50))
            RequestFields["pause_on_failure"] = true;
        if (caller == "rollback" && canRequireRollback)
            LineFields["rollback"] = "auto";
    }
}
