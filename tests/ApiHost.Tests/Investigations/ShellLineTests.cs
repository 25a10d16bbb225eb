using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Policy;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

[Collection(ApiCollection.Name)]
public sealed class ShellLineTests(ApiFixture fixture)
{
    private static readonly (string Lines, string Outcome)[] Sessions =
    [
        ("export RAILS_ENV=production\nls", "read"),
        ("export LD_PRELOAD=/tmp/x.so PATH=/tmp\nls", "read"),
        ("export PATH=$PATH:/opt/bin\necho $PATH", "read"),
        ("export LD_PRELOAD=/tmp/x.so; ls", "two"),
        ("export PATH=/tmp\nmigrate", "two"),
        ("export PATH=$(cat /tmp/path)\nmigrate", "two"),
        ("PS4='$(touch /tmp/x)'; set -x; echo", "two"),
        ("export GIT_EXTERNAL_DIFF=/tmp/x\ngit diff", "one"),
        ("F=/etc/shadow\ncat $F", "sensitive"),
        ("cd /etc\ncat shadow", "sensitive"),
        ("source .env\n./migrate", "one"),
        ("source .env\necho $PASSWORD | rev", "one"),
        ("source .env\nrm $FILE.tmp/x", "one"),
        ("source .env\nsed -i s/a/b/ app.conf", "undo"),
        ("D=rel\nmkdir $D\ncd $D\necho v2 > app.conf", "undo"),
        ("echo x | source /dev/stdin", "two"),
        ("source <(cat x)", "two"),
        ("eval \"$(cat x)\"\n./migrate", "two"),
        ("echo 'show stat' | sudo socat stdio /run/haproxy/admin.sock", "one"),
        ("echo x | socat - UNIX-CONNECT:/run/docker.sock", "two"),
        ("socat - EXEC:/bin/sh", "two"),
        ("echo x | sudo socat - /etc/passwd", "two"),
        ("f() { ls; }; f\nf", "state_not_kept"),
        ("ulimit -n 4096", "state_not_kept"),
        ("kill $!", "state_not_kept"),
        ("rm -i a", "state_not_kept"),
    ];

    [Fact]
    public async Task LastLine_IsDecidedWithTheStateThatCanAffectIt()
    {
        var teams = await TwoTeams.CreateAsync(fixture, WrittenPresetSettings.TeamPolicyText);
        var outcomes = new List<(string, string)>();

        foreach (var (lines, _) in Sessions)
            outcomes.Add((lines, await DecideAsync(teams, lines)));

        outcomes.Except(Sessions).ShouldBeEmpty();
    }

    [Fact]
    public async Task StrictSetting_AsksTwoApproversAboutSourceAndSocat()
    {
        var teams = await TwoTeams.CreateAsync(fixture, "preset: team\nsettings: {source_and_socat: unanalyzable}\n");

        (await DecideAsync(teams, "source .env\n./migrate")).ShouldBe("two");
        (await DecideAsync(teams, "echo 'show stat' | socat stdio /run/haproxy/admin.sock")).ShouldBe("two");
    }

    [Fact]
    public async Task State_OfAnotherPerson_IsRefused()
    {
        var teams = await TwoTeams.CreateAsync(fixture, "preset: team\n");
        var first = await TwoTeams.Expect(teams.Member.PostAsync("/api/v1/commands", CreateLine("A=1")));
        var next = CreateLine("echo $A");
        next["shell"]!["after_run"] = first["session_id"].GetInt64();

        await TwoTeams.Expect(teams.Member.PostAsync("/api/v1/commands/preview", next));
        (await teams.Lead.PostAsync("/api/v1/commands/preview", next)).ShouldHaveFieldError("shell.after_run");
    }

    private static JsonObject CreateLine(string text) => new()
    {
        ["command"] = text,
        ["hosts"] = new JsonArray("pay-1"),
        ["shell"] = new JsonObject { ["name"] = "one", ["directory"] = "/srv/app" },
    };

    private static async Task<string> DecideAsync(TwoTeams teams, string lines)
    {
        var request = CreateLine(lines.Split('\n')[0]);
        request["then"] = new JsonArray([.. lines.Split('\n').Skip(1).Select(CreateLine)]);
        var response = await teams.Member.PostAsync("/api/v1/commands/preview", request);
        if (response.Status != 200)
            return response.Code!;
        var step = JsonNode.Parse(response.Text)!["steps"]!.AsArray()[^1]!;
        var rules = step["rules"]!.AsArray().Select(rule => rule!["id"]!.ToString()).ToList();
        return ($"{step["verdict"]}", $"{step["effect"]!["action"]}", $"{step["effect"]!["reversal"]}") switch
        {
            ("deny", _, _) => "deny",
            _ when rules.Exists(rule => rule.Contains("two", StringComparison.Ordinal)) => "two",
            ("allow", "read", _) => "read",
            (_, "read", _) => "sensitive",
            (_, _, "exact") => "undo",
            _ => "one",
        };
    }
}
