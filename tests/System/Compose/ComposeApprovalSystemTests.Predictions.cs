using System.Text.RegularExpressions;

namespace Cavra.Actors.SystemTests.Compose;

/// <summary>Compares each preview with what the same commands then do without Cavra.</summary>
public sealed partial class ComposeApprovalSystemTests
{
    [Fact]
    public async Task Preview_RelatedServices_EqualsWhatComposeDoes()
    {
        await Site.ResetAsync("""
            x-base: &base {image: "127.0.0.1:5000/shop:2", network_mode: host}
            services:
              db: {<<: *base, image: "127.0.0.1:5000/shop:1", volumes: [/scratch]}
              api: {<<: *base, depends_on: {db: {condition: service_started, restart: true}}, environment: {A: "$$B", UNSET: null}}
              web: {<<: *base, depends_on: [api], deploy: {replicas: 2}}
              sidecar: {<<: *base, pid: "service:db"}
              backup: {<<: *base, volumes_from: ["db:ro"]}
              debug: {<<: *base, profiles: [tools]}
            """);

        string[] queues =
        [
            $"{Up} web", Up, $"{Up} debug", $"{Upgrade}\n{Up}", "docker compose restart db", "docker compose stop api web", "docker compose start web",
            $"{Up} --force-recreate api", $"sed -i /backup/d compose.yaml\n{Up} --remove-orphans --scale web=1", "docker compose down api",
            "docker compose down",
        ];

        await CompareAsync(NightlyRun.IsActive ? queues : queues[..6]);
    }

    [Fact]
    public async Task Preview_PullReplacesOneOfManyContainers_NamesItsLostFiles()
    {
        await Site.ResetAsync("""
            services:
              api: {image: "127.0.0.1:5000/shop:2", network_mode: host, scale: 15}
              web: {image: "127.0.0.1:5000/shop:1", network_mode: host, depends_on: [api]}
            """);
        await Site.RunAsync($"{Up}; docker exec shop-web-1 sh -c 'echo x >/tmp/upload'; {Upgrade}");

        (await Site.WaitForAsync(await Site.SubmitAsync($"{Up} --pull always"), Waiting)).ShouldMention("web loses ... /tmp/upload");
    }

    /// <summary>Each folder has a <c>compose.yaml</c> for the host's network, in which some services use the image <c>shop:1</c>.</summary>
    [Fact]
    public async Task Preview_ProjectsInAFolder_EqualsWhatComposeDoes()
    {
        var folder = Environment.GetEnvironmentVariable("CAVRA_TEST_COMPOSE_PROJECTS");
        Assert.SkipWhen(folder is null, "set CAVRA_TEST_COMPOSE_PROJECTS to a folder of projects");
        foreach (var project in Directory.GetDirectories(folder).Order(StringComparer.Ordinal))
        {
            TestContext.Current.TestOutputHelper!.WriteLine(project);
            await Site.ResetAsync("");
            var archive = await Testing.SetupProgramRunner.RunAsync(project, "sh", "-c", "tar cz . | base64 -w 0");
            await Site.RunAsync($"echo {archive} | base64 -d | tar xz");
            await CompareAsync(Up, $"{Upgrade}\ndocker compose pull && {Up}");
        }
    }

    [GeneratedRegex(@" (?<action>create|recreate|scale|remove|start|restart|stop)  (?<service>\S+): ", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex EntryRegex();

    private static string? NameChange(string[][] before, string[][] after)
    {
        if (before.Length != after.Length)
            return (before, after) switch { ([], _) => "create", (_, []) => "remove", _ => "scale" };
        if (before[0][1] != after[0][1])
            return "recreate";
        if (before[0][2] != after[0][2])
            return after[0][2] == "true" ? "start" : "stop";
        return before[0][3] == after[0][3] ? null : "restart";
    }

    private async Task CompareAsync(params string[] queues)
    {
        var before = await ReadContainersAsync("true");
        foreach (var lines in queues)
        {
            var run = await Site.SubmitAsync(lines);
            var request = await Site.WaitForAsync(run, Waiting);
            var entries = EntryRegex().Matches(request);
            await Site.Client.CancelSessionAsync(run);

            var after = await ReadContainersAsync(lines);

            var real = before.Concat(after).Select(service => service.Key).Distinct(StringComparer.Ordinal)
                .Where(service => Site.ReportsVersion || !request.Contains($"not known yet  {service}: ", StringComparison.Ordinal))
                .Select(service => (Action: NameChange([.. before[service]], [.. after[service]]), service))
                .Where(change => change.Action is not null).Select(change => $"{change.Action} {change.service}").ToList();
            real.ShouldNotBeEmpty(lines);
            entries.Select(entry => entry.Result("${action} ${service}")).Distinct(StringComparer.Ordinal).ShouldBe(real, ignoreOrder: true, lines);
            before = after;
        }
    }

    private async Task<ILookup<string, string[]>> ReadContainersAsync(string firstCommands)
    {
        const string Format = """{{index .Config.Labels "com.docker.compose.service"}} {{.Id}} {{.State.Running}} {{.State.StartedAt}}""";
        var output = await Site.RunAsync($"({firstCommands}) >&2; docker ps -aq | xargs -r docker inspect -f '{Format}' | sort");
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' '));
        return lines.ToLookup(fields => fields[0], StringComparer.Ordinal);
    }
}
