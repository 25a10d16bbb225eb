using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>Runs each guide's commands in order on a new installation and checks that they succeed.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed partial class GuideCommandTests(DefaultInstallationFixture fixture) : IDisposable
{
    /// <summary>
    /// Commands that need other machines, inspect this machine, need another program's files, fill the shared installation with data, or
    /// that the guide expects to be refused. Standing approvals need another policy than the shared installation has.
    /// </summary>
    private static readonly string[] SkippedCommands =
    [
        "up", "demo hosts", "demo history", "host scan", "host add web-1", "notification resend ID",
        "evidence verify evidence-42.zip --key", "run files 42",
        "runbook import site.yml", "runbook import awx.json", "break-glass", "approve 42 --step 5 --as admin",
        "run start rb-host-health", "run start rb-shop-backup", "schedule add check-web", "edit", "cp", "do --hosts web-1", "do --at 02:00 --hosts web-1",
        "grant request", "approve 57", "run start rb-rotate",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-guide-").FullName;

    /// <summary>The ID of the last run that the guide started, which replaces the example ID in its commands.</summary>
    private string _sessionId = "";

    private string _token = "";

    private long CurrentSessionId => long.Parse(_sessionId, CultureInfo.InvariantCulture);

    [Theory]
    [InlineData("docs/guides/sign-in.md", 6)]
    [InlineData("docs/guides/secrets.md", 7)]
    [InlineData("docs/guides/webhooks.md", 5)]
    [InlineData("docs/guides/hosts.md", 6)]
    [InlineData("docs/guides/evidence.md", 5)]
    [InlineData("docs/guides/writing-runbooks.md docs/guides/step-folders.md", 7)]
    [InlineData("docs/guides/schedules.md", 5)]
    public async Task Guide_CommandsInOrder_Succeed(string page, int minCommands)
    {
        // Pages that build on each other are listed together, separated by spaces.
        var text = string.Concat(await Task.WhenAll(page.Split(' ').Select(p => File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, p)))));
        foreach (var runbook in CreateRunbookBlockRegex().Matches(text).Cast<Match>())
            await File.WriteAllTextAsync(Path.Combine(_folder, runbook.Groups["id"].Value + ".yaml"), runbook.Groups["text"].Value);
        await File.WriteAllTextAsync(Path.Combine(_folder, "inventory.ini"), "[web]\napp-7 ansible_host=192.0.2.17\n");
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "delivery.json"),
            """{"status": "firing", "alerts": [{"status": "firing", "fingerprint": "a1", "labels": {"alertname": "DiskFull", "instance": "web-1"}}]}""");

        _sessionId = $"{await fixture.Client.StartSessionAsync("GUIDE-" + Path.GetFileNameWithoutExtension(page), "rb-host-health", "dev-flex")}";
        var commandCount = 0;
        foreach (var command in CreateShellBlockRegex().Matches(text).SelectMany(b => CreateCommandRegex().Matches(b.Value))
            .Select(m => m.Groups["words"].Value.Trim()))
        {
            if (SkippedCommands.Any(n => command == n || command.StartsWith(n + " ", StringComparison.Ordinal))) continue;
            await RunCommandAsync(command);
            commandCount++;
        }

        commandCount.ShouldBeGreaterThanOrEqualTo(minCommands);
        // Free the run's ticket for other tests.
        await fixture.Client.CancelSessionAsync(CurrentSessionId);
        await fixture.Client.WaitForEndAsync(CurrentSessionId);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task RunCommandAsync(string command)
    {
        // Remove `--watch`, which would block on an approval that only the next command grants.
        var arguments = CommandLineParser.SplitCommandLine(command.Replace('\'', '"')).Where(w => w != "--watch").Select(ReplacePlaceholder).ToArray();
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var context = new CliContext
        {
            Out = output,
            Error = output,
            In = TextReader.Null,
            OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes("what stands before the pipe")),
            GetVariable = name => name == "CAVRA_DATA" ? fixture.Processes.Data.Root : null,
            CurrentDirectory = _folder,
        };

        (await CliApplication.RunAsync(arguments, context)).ShouldBe(0, $"cavra {command}\n{output}");

        if (CreateTokenIdRegex().Match(output.ToString()) is { Success: true } token) _token = token.Value;
        if (arguments is not ["run", "start", ..]) return;
        _sessionId = CreateRunIdRegex().Matches(output.ToString()).ShouldHaveSingleItem(output.ToString()).Groups["id"].Value;
        await fixture.Client.ReadEventsUntilAsync(CurrentSessionId, e => e["event"]!.ToString() == "approval.requested");
    }

    private string ReplacePlaceholder(string argument) => argument is "42" ? _sessionId : CreateTokenIdRegex().IsMatch(argument) ? _token : argument;

    [GeneratedRegex("^```yaml\n(?<text>runbook_id: (?<id>[a-z-]+).*?)^```", RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateRunbookBlockRegex();

    [GeneratedRegex("^```sh\n.*?^```", RegexOptions.Multiline | RegexOptions.Singleline, 10_000)]
    private static partial Regex CreateShellBlockRegex();

    // Matches a command at the start of a line or after a pipe, up to the next shell metacharacter.
    [GeneratedRegex("""(^|\| )(\./)?cavra (?<words>('[^']*'|"[^"]*"|[^\s"'|;&<>#][^\s"'|;&<>]*| )+)""", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateCommandRegex();

    [GeneratedRegex("tok-[0-9a-f]{10}", RegexOptions.None, 10_000)]
    private static partial Regex CreateTokenIdRegex();

    // Warnings come first, and can contain other numbers.
    [GeneratedRegex(@"^run:? +(?<id>\d+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CreateRunIdRegex();
}
