using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosting;
using Cavra.Actors.WorkerAgent.Tests.Channel;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.WorkerAgent.Tests.Hosting;

public sealed class WorkerProcessSettingsTests
{
    [Fact]
    public void Load_ValidArguments_PopulatesSettings()
    {
        var settings = WorkerProcessSettings.Load(
            [
                "--name",
                "w-1",
                "--api",
                "https://127.0.0.1:8443",
                "--data",
                "d",
                "--capabilities",
                "shell, postgres",
                "--environments",
                "dev,prod",
                "--max-concurrency",
                "8",
                "--bench-noop-executor",
            ],
            "/tmp/here"
        );
        settings.Options.DataFolder.ShouldBe("/tmp/here/d");
        settings.Options.Capabilities.ShouldBe(["shell", "postgres"]);
        settings.Options.Environments.ShouldBe([TargetEnvironment.Dev, TargetEnvironment.Prod]);
        (settings.Options.MaxConcurrency, settings.Options.UseNoopExecutor, settings.Options.Segment).ShouldBe((8, true, "local"));
        settings.CertificatePath.ShouldBe("/tmp/here/.cavra/workers/w-1/worker.crt");
    }

    [Theory]
    [InlineData("--name is missing", "--api", "https://x:1")]
    [InlineData("--api is missing or is not an https URL", "--name", "w")]
    [InlineData("--api is missing or is not an https URL", "--name", "w", "--api", "http://x:1")]
    [InlineData("unknown option --colour", "--name", "w", "--colour", "red")]
    [InlineData("--name needs a value", "--name")]
    [InlineData("'moon' is not valid. Use dev, staging or prod", "--name", "w", "--api", "https://x:1", "--environments", "moon")]
    [InlineData("'many' is not a whole number", "--name", "w", "--api", "https://x:1", "--max-concurrency", "many")]
    [InlineData("'4294967297' is too large", "--name", "w", "--api", "https://x:1", "--max-concurrency", "4294967297")]
    [InlineData("'4294967297' is too large", "--name", "w", "--api", "https://x:1", "--max-waiting", "4294967297")]
    [InlineData(
        "--bench-noop-executor requires a local development instance",
        "--name",
        "w",
        "--api",
        "https://cavra.example:8443",
        "--bench-noop-executor"
    )]
    public void Load_InvalidArguments_ErrorNamesArgument(string expected, params string[] args) =>
        Should.Throw<WorkerStartupException>(() => WorkerProcessSettings.Load(args, "/tmp")).Message.ShouldContain(expected);

    [Fact]
    public async Task Start_BubblewrapMissing_ErrorNamesPackage()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-start-");
        try
        {
            var options = new WorkerAgentOptions
            {
                Name = "w",
                DataFolder = folder.FullName,
                BubblewrapPath = "/no/such/bwrap",
            };
            var error = await Should.ThrowAsync<WorkerStartupException>(() =>
                WorkerRuntime.StartAsync(
                    options, new InMemoryOrchestratorClient(new OrchestratorStandIn()), WorkerTestBase.Policy, TimeProvider.System,
                    NullLoggerFactory.Instance)
            );
            error.Message.ShouldContain("apt-get install bubblewrap");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Start_DataFolderInUse_Throws()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-start-");
        try
        {
            var options = new WorkerAgentOptions { Name = "w", DataFolder = folder.FullName };
            await using var first = await WorkerRuntime.StartAsync(
                options,
                new InMemoryOrchestratorClient(new OrchestratorStandIn()),
                WorkerTestBase.Policy,
                TimeProvider.System,
                NullLoggerFactory.Instance
            );
            var error = await Should.ThrowAsync<WorkerStartupException>(() =>
                WorkerRuntime.StartAsync(
                    options, new InMemoryOrchestratorClient(new OrchestratorStandIn()), WorkerTestBase.Policy, TimeProvider.System,
                    NullLoggerFactory.Instance)
            );
            error.Message.ShouldContain("--data");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void ReadOptions_VaultSecretFiles_AreHiddenFromSteps()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["VAULT:ADDRESS"] = "https://127.0.0.1:1",
            ["VAULT:AUTH"] = "cert",
            ["VAULT:CLIENT_CERT_FILE"] = "vault.crt",
            ["VAULT:CLIENT_KEY_FILE"] = "vault.key",
            ["VAULT:SERVER:SECRET_ID_FILE"] = "/etc/server-secret-id",
        }).Build();

        var hidden = WorkerAgentOptionsReader.Read(configuration, "w-1", "/tmp/here").PrivatePaths;

        hidden.ShouldContain("/tmp/here/vault.key");
        hidden.ShouldContain("/etc/server-secret-id");
    }

    [Fact]
    public void Load_InvalidRedactionPattern_ErrorNamesLine()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-start-");
        try
        {
            File.WriteAllText(Path.Combine(folder.FullName, "patterns"), "fine: CORP-[0-9]{4}\nbad: x+\n");
            File.WriteAllText(Path.Combine(folder.FullName, "worker.json"), """{"Redaction": {"Patterns": "patterns"}}""");
            Should
                .Throw<WorkerStartupException>(() =>
                    WorkerProcessSettings.Load(["--name", "w", "--api", "https://127.0.0.1:1", "--config", "worker.json"], folder.FullName)
                )
                .Message.ShouldContain("CAVRA_REDACTION__PATTERNS: patterns: redaction patterns: line 2: ");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
