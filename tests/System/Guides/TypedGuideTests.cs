using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>Runs each guide's commands in order on a new installation and checks that they succeed.</summary>
[Collection(UsualCollection.Name)]
public sealed partial class TypedGuideTests(UsualInstallation usual) : IDisposable
{
    /// <summary>
    /// Commands that need other machines, inspect this machine, need another program's files, fill the shared installation with data, or
    /// that the guide expects to be refused.
    /// </summary>
    private static readonly string[] NotHere =
    [
        "up", "demo hosts", "demo history", "host scan", "notification resend ID", "evidence verify evidence-42.zip --key", "run files 42",
        "runbook import site.yml", "runbook import awx.json", "runbook remove rb-compress-logs", "break-glass", "approve 42 --step 5 --as admin",
        "run start rb-host-health", "run start rb-shop-backup", "schedule add check-web",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-guide-").FullName;

    /// <summary>The ID of the last run that the guide started, which replaces the example ID in its commands.</summary>
    private string _run = "";

    private string _token = "";

    private long Run => long.Parse(_run, CultureInfo.InvariantCulture);

    [Theory]
    [InlineData("docs/guides/service-accounts.md", 6)]
    [InlineData("docs/guides/credentials.md", 7)]
    [InlineData("docs/guides/webhooks.md", 5)]
    [InlineData("docs/guides/hosts.md docs/guides/ssh-certificates.md docs/guides/privilege-escalation.md docs/guides/importing-hosts.md", 6)]
    [InlineData("docs/guides/retention.md", 5)]
    [InlineData("docs/guides/writing-runbooks.md docs/guides/artifacts.md docs/guides/archiving-runbooks.md", 7)]
    [InlineData("docs/guides/schedules.md", 5)]
    public async Task CommandsOfAPage_TypedInTheirOrder_EndWell(string page, int least)
    {
        // Pages that build on each other are listed together, separated by spaces.
        var text = string.Concat(await Task.WhenAll(page.Split(' ').Select(p => File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, p)))));
        foreach (var runbook in Runbook().Matches(text).Cast<Match>())
            await File.WriteAllTextAsync(Path.Combine(_folder, runbook.Groups["id"].Value + ".yaml"), runbook.Groups["text"].Value);
        await File.WriteAllTextAsync(Path.Combine(_folder, "inventory.ini"), "[web]\napp-7 ansible_host=192.0.2.17\n");
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "delivery.json"),
            """{"status": "firing", "alerts": [{"status": "firing", "fingerprint": "a1", "labels": {"alertname": "DiskFull", "instance": "web-1"}}]}""");

        _run = $"{await usual.Client.Start("GUIDE-" + Path.GetFileNameWithoutExtension(page), "rb-host-health", "dev-flex")}";
        var typed = 0;
        foreach (var command in Blocks().Matches(text).SelectMany(b => Command().Matches(b.Value)).Select(m => m.Groups["words"].Value.Trim()))
        {
            if (NotHere.Any(n => command == n || command.StartsWith(n + " ", StringComparison.Ordinal))) continue;
            await Type(command);
            typed++;
        }

        typed.ShouldBeGreaterThanOrEqualTo(least);
        // Free the run's ticket for other tests.
        await usual.Client.Cancel(Run);
        await usual.Client.FollowToEnd(Run);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task Type(string command)
    {
        // Remove `--watch`, which would block on an approval that only the next command grants.
        var words = CommandLineParser.SplitCommandLine(command.Replace('\'', '"')).Where(w => w != "--watch").Select(Known).ToArray();
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var context = new CliContext
        {
            Out = output,
            Error = output,
            In = TextReader.Null,
            OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes("what stands before the pipe")),
            GetVariable = name => name == "CAVRA_DATA" ? usual.Processes.Data.Root : null,
            CurrentDirectory = _folder,
        };

        (await CliApplication.RunAsync(words, context)).ShouldBe(0, $"cavra {command}\n{output}");

        if (Token().Match(output.ToString()) is { Success: true } token) _token = token.Value;
        if (words is not ["run", "start", ..]) return;
        _run = Number().Match(output.ToString()).Value;
        await usual.Client.Follow(Run, e => e["event"]!.ToString() == "approval.requested");
    }

    private string Known(string word) => word is "42" ? _run : Token().IsMatch(word) ? _token : word;

    [GeneratedRegex("^```yaml\n(?<text>runbook_id: (?<id>[a-z-]+).*?)^```", RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Runbook();

    [GeneratedRegex("^```sh\n.*?^```", RegexOptions.Multiline | RegexOptions.Singleline, 10_000)]
    private static partial Regex Blocks();

    // Matches a command at the start of a line or after a pipe, up to the next shell metacharacter.
    [GeneratedRegex("""(^|\| )(\./)?cavra (?<words>('[^']*'|"[^"]*"|[^\s"'|;&<>#][^\s"'|;&<>]*| )+)""", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Command();

    [GeneratedRegex("tok-[0-9a-f]{10}", RegexOptions.None, 10_000)]
    private static partial Regex Token();

    [GeneratedRegex(@"\d+", RegexOptions.None, 10_000)]
    private static partial Regex Number();
}
