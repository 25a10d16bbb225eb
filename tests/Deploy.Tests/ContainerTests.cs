using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Deploy;

/// <summary>Checks that the Dockerfile and the Compose file pin their images, run as a non-root user and have no dangling references.</summary>
public partial class ContainerTests
{
    private static readonly JsonNode Compose = DeployFiles.ReadYaml("compose.yaml").Single();

    private static JsonObject Services => (JsonObject)Compose["services"]!;

    [Fact]
    public void Dockerfile_Images_ArePinnedAndRunAsNonRoot()
    {
        var text = File.ReadAllText(DeployFiles.GetPath("Dockerfile"));
        var stages = FromInstructionRegex().Matches(text).ToDictionary(m => m.Groups["name"].Value, m => m);

        foreach (var argument in ArgInstructionRegex().Matches(text).Select(m => m.Groups["image"].Value)) argument.ShouldMatch(@":v?\d+\.\d+\.\d+(-[a-z]+)?$");
        stages.Values.Select(m => m.Groups["from"].Value).Where(f => !f.StartsWith("${", StringComparison.Ordinal)).ShouldBeSubsetOf(stages.Keys);
        CopyFromStageRegex().Matches(text).Select(m => m.Groups["stage"].Value).ShouldBeSubsetOf(stages.Keys);
        foreach (var final in new[] { "silo", "host", "worker", "engine" })
        {
            var rest = text[stages[final].Index..];
            var next = rest.IndexOf("\nFROM ", StringComparison.Ordinal);
            (next < 0 ? rest : rest[..next]).Split('\n').Last(l => l.StartsWith("USER ", StringComparison.Ordinal)).ShouldBe("USER 10001:10001");
        }
    }

    /// <summary>The SDK image has no Node.js, and a server starts even without the console, so a missing console would go unnoticed.</summary>
    [Fact]
    public void Dockerfile_HostImage_ContainsConsoleAtExpectedPath()
    {
        var text = File.ReadAllText(DeployFiles.GetPath("Dockerfile"));

        text.ShouldContain("RUN npm run build -- --outDir /published/console --emptyOutDir\n");
        text.ShouldContain("COPY --from=console /published/console console\n");
    }

    [Fact]
    public void Dockerfile_SiloImage_ContainsOnlySiloProgram()
    {
        var text = File.ReadAllText(DeployFiles.GetPath("Dockerfile"));
        var stage = text.Split(" AS silo\n")[1].Split("\nFROM ")[0].Split('\n');

        text.ShouldContain("dotnet publish src/Silo/Silo.csproj ${PUBLISH} -o /published/silo");
        stage.Where(line => line.StartsWith("COPY ", StringComparison.Ordinal)).ShouldBe(["COPY --from=build /published/silo ."]);
        stage.ShouldContain("""ENTRYPOINT ["dotnet", "Cavra.Actors.Silo.dll"]""");
        Services.Where(service => service.Value.GetText("build/target") == "silo").Select(service => service.Key).ShouldBe(["silo-1", "silo-2"]);
    }

    [Fact]
    public void Compose_Services_ReferenceOnlyDefinedResources()
    {
        foreach (var (name, service) in Services)
        {
            service.GetText("image").ShouldMatch(@":v?\d+\.\d+(\.\d+)?[-a-z]*$", name);
            service.GetItems("secrets").Select(s => s.ToString()).ShouldBeSubsetOf(GetSectionKeys("secrets"), name);
            (service.GetNode("depends_on") as JsonObject ?? []).Select(d => d.Key).ShouldBeSubsetOf(Services.Select(s => s.Key), name);
            service
                .GetItems("volumes")
                .Select(v => v is JsonObject ? v.GetText("source") : v.ToString().Split(':')[0])
                .Where(v => !v.StartsWith('.'))
                .ShouldBeSubsetOf(GetSectionKeys("volumes"), name);
            service
                .GetItems("volumes")
                .Select(v => v.ToString().Split(':')[0])
                .Where(v => v.StartsWith('.'))
                .ShouldAllBe(v => Path.Exists(DeployFiles.GetPath(v)), name);
            service.GetItems("ports").ShouldAllBe(p => p.ToString().StartsWith("127.0.0.1:", StringComparison.Ordinal), name);
            (service.GetNode("environment") as JsonObject ?? [])
                .Select(e => e.Key)
                .Where(e => e.StartsWith("CAVRA_", StringComparison.Ordinal))
                .ShouldBeSubsetOf(DeployFiles.KnownVariables, name);
        }
    }

    [Fact]
    public void Compose_CavraServices_AreReadOnlyAndUnprivileged()
    {
        foreach (var (name, service) in Services.Where(s => s.Value.GetText("image").StartsWith("cavra-", StringComparison.Ordinal)))
        {
            service.GetText("read_only").ShouldBe("true", name);
            service.GetText("cap_drop/0").ShouldBe("ALL", name);
            service.GetItems("security_opt").ShouldContain(o => o.ToString() == "no-new-privileges:true", name);
        }
    }

    private static IEnumerable<string> GetSectionKeys(string section) => ((JsonObject)Compose[section]!).Select(p => p.Key);

    [GeneratedRegex(@"^ARG \w+=(?<image>\S+)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ArgInstructionRegex();

    [GeneratedRegex(@"^FROM (?<from>\S+) AS (?<name>\S+)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex FromInstructionRegex();

    [GeneratedRegex(@"^COPY --from=(?<stage>\S+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex CopyFromStageRegex();
}
