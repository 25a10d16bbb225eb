using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Tests.Releases;

/// <param name="Reply">The plan, and the codes of its problems.</param>
/// <param name="Scripts">The hashes of the assembled scripts that the release's workers send, each after its purpose.</param>
internal sealed partial record RecordedPlan(PlanInput Input, JsonNode Reply, List<string> Scripts)
{
    public const string FileName = "plans.json.br";

    public static List<RecordedPlan> ReadAll(string path)
    {
        using var stream = new BrotliStream(File.OpenRead(path), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<List<RecordedPlan>>(stream)!;
    }

    public static void WriteAll(string path, List<RecordedPlan> plans)
    {
        using var stream = new BrotliStream(File.Open(path, FileMode.CreateNew), CompressionLevel.SmallestSize);
        JsonSerializer.Serialize(stream, plans);
    }

    public SessionPlan? ReadPlan() => Reply["plan"].Deserialize<SessionPlan>(WireJson.Options);

    /// <summary>Lists the scripts that today's workers send for the recorded plan.</summary>
    public IEnumerable<string> ListCurrentScripts()
    {
        var steps = ReadPlan()?.Steps ?? [];
        foreach (var step in steps.Where(step => step is { Connector: "ssh", Hosts.IsDefaultOrEmpty: false, Template: null }))
        {
            var permit = new LoginPermit { Step = step with { Hosts = [step.Hosts[0]] }, Inspected = step, RunKey = "1-0" };
            foreach (var (purpose, isRollback) in ListCalls(step))
            {
                var call = new CertifiedCallFactory(permit, purpose, isRollback, "nonce").CreateCall();
                var hash = HashRegex().Matches(SshConnector.GetForcedCommand(call, step.Hosts[0])).ShouldHaveSingleItem().Value;
                yield return $"step {step.Number} {(isRollback ? "Rollback" : purpose)} {hash[..16]}";
            }
        }
    }

    private static IEnumerable<(CertifiedCall Purpose, bool IsRollback)> ListCalls(PlannedStep step)
    {
        yield return (CertifiedCall.Step, false);
        if (step.Rollback is not null)
            yield return (CertifiedCall.Step, true);
        if (step is { HostChange: not null, IsDryRun: false })
            yield return (CertifiedCall.Change, false);
        if (step is { HostChange.Probe: not null, IsDryRun: false })
            yield return (CertifiedCall.Limited, false);
        if (step.Inspection is not null)
            yield return (CertifiedCall.Inspection, false);
        if (step.Guard is not null)
            yield return (CertifiedCall.Guard, false);
    }

    [GeneratedRegex("[0-9a-f]{64}", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex HashRegex();
}
