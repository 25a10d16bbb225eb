using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Guides;

/// <summary>The tutorial's second part, on real SSH hosts in prod.</summary>
public sealed partial class TutorialTests
{
    private const int MaxCommands = 10;

    private async Task FollowFirstWeekAsync(NotificationProviderStandIn receiver)
    {
        await using var hosts = await SshHostFixture.StartAsync(
            [.. Enumerable.Range(1, 3).Select(n => new SshHostOptions($"web-{n}") { HasWebServer = true, Sudoers = "deploy ALL=(root) NOPASSWD: ALL" })]);
        var commands = await ReadCommandsAsync();
        commands.Count.ShouldBeLessThanOrEqualTo(MaxCommands);
        Task<string> RunNextAsync(Func<string, string>? adapt = null) =>
            RunLineAsync("exec 2>&1 </dev/null; " + (adapt ?? (line => line))(commands.Dequeue()));

        await RunNextAsync();
        await RunNextAsync(line => hosts.All.Aggregate(line, (text, host) => text.Replace(host.Name, $"{host.Name}={host.Address}", StringComparison.Ordinal))
            .Replace("~/.ssh/id_ed25519", hosts.KeyFile + " --yes", StringComparison.Ordinal));
        Regex.Count(await RunNextAsync(), "starting on port 443", RegexOptions.None, TimeSpan.FromSeconds(10)).ShouldBe(3);

        var readRun = await GetLatestRunAsync();
        var restart = RunNextAsync();
        await RunPoller.UntilAsync(async () => restart.IsCompleted || await GetLatestRunAsync() != readRun);
        if (restart.IsFaulted) await restart;
        var restartRun = await GetLatestRunAsync();
        await _client.WaitForEventAsync(restartRun, "approval.requested");
        (await CountStartsAsync(hosts)).ShouldBe("1");
        await RunNextAsync(line => line.Replace("42", $"{restartRun}", StringComparison.Ordinal));
        await restart;
        (await CountStartsAsync(hosts)).ShouldBe("2");
        (await _client.GetSessionAsync(restartRun))["environment_profile"]!.ToString().ShouldBe("prod-standard");

        await RunNextAsync(line => $"echo {receiver.Address}/alerts | {line}");
        await RunNextAsync();
        (await RunNextAsync()).ShouldContain("alerts");
        await RunNextAsync();
        (await _client.WaitForEndAsync(await GetLatestRunAsync()))[^1]["event"]!.ToString().ShouldBe("session.completed");
        (await hosts.RunCommandAsync("web-2", "sudo service web stop")).ExitCode.ShouldBe(0);
        await RunNextAsync();

        commands.ShouldBeEmpty();
        var check = await _client.WaitForEndAsync(await GetLatestRunAsync());
        check.Select(e => e["event"]!.ToString()).ShouldNotContain("approval.requested");
        var failure = await receiver.WaitForRequestAsync(request => request.Body.Contains("session.failed", StringComparison.Ordinal));
        failure.Body.ShouldContain("rb-check-web");
    }

    private static async Task<string> CountStartsAsync(SshHostFixture hosts) =>
        (await hosts.RunCommandAsync("web-1", "grep -c 'starting on port' /var/log/web.log")).Output.Trim();

    private async Task<long> GetLatestRunAsync()
    {
        using var response = await _client.SendWithoutRetryAsync(HttpMethod.Get, "/api/v1/executions?limit=1", null);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["items"]![0]!["session_id"]!.GetValue<long>();
    }

    private async Task<Queue<string>> ReadCommandsAsync()
    {
        var blocks = CodeBlockRegex().Matches(await File.ReadAllTextAsync(Path.Combine(WorkingCopy.Root, "docs/first-week.md")))
            .ToLookup(block => block.Groups["language"].Value, block => block.Groups["text"].Value);
        await File.WriteAllTextAsync(Path.Combine(_folder, "check-web.yaml"), blocks["yaml"].Single());
        return new Queue<string>(blocks["sh"].SelectMany(block => block.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
    }

    [GeneratedRegex("(?ms)^```(?<language>[a-z]+)\n(?<text>.*?)^```", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CodeBlockRegex();
}
