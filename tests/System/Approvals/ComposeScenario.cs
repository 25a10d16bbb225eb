namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>Edits and deploys a Compose project. The image <c>shop:4</c> exits at once.</summary>
internal sealed class ComposeScenario : HostScenario
{
    private const string Up = "docker compose up -d";
    private const string ListContainers = $"docker ps -q --filter label=com.docker.compose.project={Site}";

    private const string Project = """
        cat >compose.yaml <<'PROJECT'
        services:
          api: {image: "127.0.0.1:5000/shop:1", network_mode: host, environment: {MODE: old}}
          db: {image: "127.0.0.1:5000/shop:${TAG}", network_mode: host}
        volumes: {data: {}}
        PROJECT
        echo TAG=1 >.env
        """;

    private const string ReadContainers = $$$"""
        {{{ListContainers}}} --filter ancestor=127.0.0.1:5000/shop:4 | xargs -r docker wait >/dev/null
        {{{ListContainers}}} -a | xargs -r docker inspect -f '{{$s := print "container " (index .Config.Labels "com.docker.compose.service")}}
        {{$s}};state;{{if .State.Running}}running{{else}}stopped{{end}}
        {{$s}};image;{{.Config.Image}}
        {{$s}};~id;{{.Image}}
        {{$s}};~settings;{{range .Config.Env}}{{if eq (slice . 0 4) "MODE"}}{{.}}{{end}}{{end}}
        {{$s}};~data;{{len .Mounts}}
        {{$s}};~instance;{{.Id}} {{.State.StartedAt}}' | tr ';' '\t'
        """;

    internal ComposeScenario(int seed)
        : base(seed)
    {
        Setup.Add(Project);
        if (HasChance(30))
            Setup.Add("echo 'services: {db: {volumes: [data:/data]}}' >compose.override.yaml");
        Setup.Add(Pick(Up, Up, $"{Up} api", $"{Up}; docker compose stop db", $"{Up}; sed -i s/shop:1/shop:2/ compose.yaml"));
        if (HasChance(70))
        {
            var release = HasChance(25) ? "sed -i 's/shop:[12]/shop:4/' compose.yaml" : "sed -i s/shop:1/shop:2/ compose.yaml";
            Lines.AddRange(PickSome(1, 2, release, "sed -i s/TAG=1/TAG=2/ .env", "sed -i s/old/new/ compose.yaml"));
            Lines.Add(Pick(Up, Up, $"docker compose pull && {Up}", $"{Up} api"));
        }
        else
        {
            Lines.Add(Pick(Up, "docker compose restart", "docker compose stop api", "docker compose down", $"{Up} --force-recreate"));
        }

        if (HasChance(25))
            InsertAnywhere(FailingCopy);
        if (HasChance(25))
            EarlyWrite = Pick("docker compose stop api", "docker compose restart api", "echo '# early' >>compose.yaml");
        if (HasChance(25))
            LateWrite = Pick("echo b >theirs", "echo '# later' >>compose.yaml");
        PickCaller(canRequireRollback: true);
    }

    internal override string Kind => "compose";

    internal override Task<string> ReadStateAsync(ScenarioTargets targets, string site) => RunAsync(targets, site, $"{ReadFiles}\n{ReadContainers}");

    internal override Task StopAsync(ScenarioTargets targets, string site) => RunAsync(targets, site, $"{ListContainers} -a | xargs -r docker rm -f");

    internal override bool IsKeptByException(string statement, bool isLastStep, Snapshot before, Snapshot failed)
    {
        if (!statement.Contains("keeps its changes while a new image runs with writable data", StringComparison.Ordinal))
            return false;
        var newImages = failed.Values.Keys.Where(property => property.Name == "~id" && failed[property] != before[property]);
        var byIsRunning = newImages.Select(image => image.Subject).ToLookup(container => failed[new(container, "state")] == "running");
        var hasNewImageOnData = byIsRunning[true].Any(container => failed[new(container, "~data")] != "0");
        var hasOnlyNewFailures = byIsRunning[false].Any() && byIsRunning[false].All(container => before[new(container, "state")] != "running");
        return hasNewImageOnData || hasOnlyNewFailures;
    }
}
