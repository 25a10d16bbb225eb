using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Releases;

/// <summary>A request whose plan is recorded.</summary>
/// <param name="Caller"><c>api</c>, <c>diff</c> for the API with preview steps, <c>prompt</c>, or <c>runbook</c>.</param>
/// <param name="Target">Its kind and name, or a runbook's file name.</param>
internal sealed record PlanInput(string Preset, string Caller, string Target, string Text)
{
    public static IEnumerable<PlanInput> ListAll()
    {
        var target = "";
        foreach (var line in File.ReadLines(Path.Combine(WorkingCopy.Root, "tests/Stored/plan-inputs.txt")).Skip(1))
        {
            if (line is ['[', .. var heading, ']'])
            {
                target = heading;
                continue;
            }

            yield return new("team", "api", target, line);
            yield return new("team", "diff", target, line);
            yield return new("team", "prompt", target, line);
            yield return new("strict", "api", target, line);
        }

        var copiedSample = Path.Combine(WorkingCopy.Root, "tests/System/Clouds/copied-terraform-runbook.yaml");
        foreach (var path in Directory.GetFiles(Path.Combine(WorkingCopy.Root, "runbooks")).Order(StringComparer.Ordinal))
        {
            // The latest release cannot plan today's Terraform sample, and teams still have copies of its own.
            var name = Path.GetFileName(path);
            var text = File.ReadAllText(name == "rb-terraform-apply.yaml" ? copiedSample : path);
            yield return new("team", "runbook", name, text);
            yield return new("strict", "runbook", name, text);
        }
    }

    public override string ToString() => Caller == "runbook" ? $"{Preset} {Target}" : $"{Preset} {Caller} [{Target}] {Text}";

    public PlanRequest ToRequest(string tenant)
    {
        var actor = new Actor { Subject = "otto", Tenant = new(tenant), Roles = ["operator"] };
        var request = new PlanRequest { Actor = actor, TicketId = "INC-1", EnvironmentProfile = EnvironmentProfile.ProdStandard };
        if (Caller == "runbook")
            return request with { Draft = Text };
        var lines = Text.Split(" ;; ").Select(CreateCommand).ToList();
        var isTyped = Caller == "prompt";
        var command = lines[0] with
        {
            Then = [.. lines.Skip(1)],
            ShouldShowDiff = Caller != "api",
            InlinesPreviews = isTyped,
            IsAttended = isTyped,
            PausesOnFailure = isTyped,
        };
        return request with { Command = command, ApproveOnce = lines.Count > 1 };
    }

    private AdHocCommand CreateCommand(string text) => Target.Split(' ') switch
    {
        ["cluster", var name] => new(text) { Cluster = name },
        ["database", var name] => new(text) { Database = name },
        ["cloud", var name] => new(text) { Target = $"cloud/{name}" },
        [_, var hosts] when Caller == "prompt" => new(text)
        {
            Hosts = [hosts],
            IsRollbackDefault = true,
            Shell = new("prompt/recorded") { Home = "/home/deploy", Directory = "/home/deploy", IsLogin = true },
        },
        var words => new(text) { Hosts = [words[1]] },
    };
}
