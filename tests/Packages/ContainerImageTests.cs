using Cavra.Actors.Deploy;
using Cavra.Actors.Deploy.Packages;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Packages;

/// <summary>Runs the steps of deploy/Dockerfile without a container engine, then starts the resulting images.</summary>
public sealed class ContainerImageTests : IDisposable
{
    private const string RunRunbookScript = """
        (start silo -- --help)
        data=$shared/data
        install -d -o 10001 -g 10001 "$data"
        (start host CAVRA_DATA="$data" CAVRA_WORKERS=1 CAVRA_API_PORT=0 CAVRA_AGENT_PORT=0 \
          CAVRA_API_ADDRESS=127.0.0.1 CAVRA_AGENT_ADDRESS=127.0.0.1 --) >"$shared/host.log" 2>&1 & host=$!
        until [[ -s "$data/dev.json" ]]; do kill -0 $host || { cat "$shared/host.log"; exit 1; }; sleep 0.2; done
        said() { grep -oP "\"$1\": *\"\K[^\"]+" "$data/dev.json" | head -n 1; }
        keys=$data/workers/local-1
        (start worker -- --name local-1 --api "$(said agent)" --cert "$keys/worker.crt" --key "$keys/worker.key" --ca "$keys/ca.crt" \
          --data "$keys/data" --capabilities shell --environments dev --segment local) >"$shared/worker.log" 2>&1 &
        ask() { curl -sS -H "Authorization: Bearer $(said "$1")" "${@:3}" "$(said api)/api/v1/$2"; }
        ask admin runbooks/rb-image -X PUT -H 'Content-Type: application/yaml' --data-binary "@$shared/rb-image.yaml"
        ask operator executions -H 'Content-Type: application/json' -H 'Prefer: wait=60' \
          -d '{"ticket_id":"IMAGE-1","runbook_id":"rb-image","environment_profile":"dev-flex"}'
        """;

    private const string Runbook = """
        runbook_id: rb-image
        title: Who runs it
        owner: sre
        environments: [dev]
        steps:
          - {name: who, command: [id, -u], confidence_score: 1.0}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-images-").FullName;

    [RootFact("a root folder of its own", requiresMount: true)]
    public async Task Dockerfile_BuiltStepByStep_ServerAndWorkerRunRunbook()
    {
        TestPrograms.Require("micromamba");
        File.SetUnixFileMode(_folder, (UnixFileMode)0b111_101_101);
        await File.WriteAllTextAsync(Path.Combine(_folder, "rb-image.yaml"), Runbook);
        await File.WriteAllTextAsync(Path.Combine(_folder, "job"), RunRunbookScript);
        var shell = new IsolatedShell(_folder, TimeSpan.FromMinutes(60)) { Variables = { ["HOME"] = Environment.GetEnvironmentVariable("HOME")! } };

        var (code, output) = await shell.RunCommandAsync($"'{Path.Combine(DeployFiles.RepositoryRoot, "tests/Packages/images")}' . \"$(cat job)\"");

        code.ShouldBe(0, output);
        output.ShouldContain("Usage: cavra-silo");
        output.ShouldContain("\"state\":\"completed\"");
        output.ShouldContain("\"worker_id\":\"local-1\"");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
