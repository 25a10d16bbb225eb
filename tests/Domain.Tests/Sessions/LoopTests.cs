using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Tests.Sessions;

public class LoopTests
{
    private const string AsWritten = "preset: team\nsettings: {runbook_failures: as_written}";
    private const string Credit = "for_each: [ann, bob, cy], command: [/srv/credit, '{{item}}'], irreversible: true";
    private const string Find = "{id: a, hosts: [web-1, web-2], command: [ls, /srv], outputs: [{name: v, type: list}]}";
    private const string Generate = "{id: gen, command: [/srv/generate, '{{item}}'], outputs: [{name: file}], irreversible: true}";
    private const string Import = "{command: [/srv/import, '{{steps.gen.file}}'], irreversible: true}";

    [Fact]
    public void Failure_NamesItsItem_AndARetryContinuesThere()
    {
        var run = new PlayedRun($"{{hosts: web-1, {Credit}}}") { Failures = ["1@web-1:cy"] };

        run.Play().ShouldBe("1@web-1:ann 1@web-1:bob 1@web-1:cy");

        run.Scenario.Current.Detail.ShouldEndWith("failed at item 3 of 3 (cy) on web-1");
        DirectiveRules.GetAvailableDirectives(run.Scenario.Current)[0].Effect.ShouldBe("run step 1 again, from item 3 of 3 (cy) on web-1");
        run.Direct(DirectiveKind.Retry).ShouldBe("1@web-1:cy");
        run.Scenario.Current.Approvals[^1].Request.Rules[0].Reason.ShouldContain("finished up to item 2 of 3 (bob)");
        (run.Scenario.State, run.Requests.Count).ShouldBe((SessionState.Completed, 2));
        run.Scenario.GetEventTypes().Count(type => type == EventTypes.StepCompleted).ShouldBe(1);
    }

    [Theory]
    [InlineData("{at_once: 1}", "1@web-1:ann 1@web-1:bob")]
    [InlineData("{at_once: 1, stop_after: 2}", "1@web-1:ann 1@web-1:bob 1@web-2:ann 1@web-2:bob 1@web-2:cy 1@web-3:ann 1@web-3:bob 1@web-3:cy")]
    [InlineData("{at_once: 2, stop_after: 3, canary: 1}", "1@web-1:ann 1@web-1:bob")]
    [InlineData("{at_once: 2}", "1@web-1:ann 1@web-2:ann 1@web-1:bob 1@web-2:bob 1@web-2:cy")]
    public void Rollout_DecidesWhichHostsStartTheirLists(string rollout, string expected)
    {
        var run = new PlayedRun($"{{hosts: [web-1, web-2, web-3], rollout: {rollout}, {Credit}}}") { Failures = ["1@web-1:bob"] };

        var first = run.Play();

        first.ShouldBe(expected);
        var all = $"{first} {run.Direct(DirectiveKind.Retry)}".Split(' ');
        (all.Length, all.Distinct().Count(), run.Scenario.State).ShouldBe((10, 9, SessionState.Completed));
    }

    [Fact]
    public void NestedSteps_RunItemByItem_WithTheItemsOutputs_UnderOneApproval()
    {
        var run = new PlayedRun(Find, $"{{hosts: [web-1, web-2], for_each: '{{{{steps.a.v}}}}', steps: [{Generate}, {Import}]}}")
        {
            Stdout = { ["1@web-1"] = "x\ny", ["1@web-2"] = "z", ["2@web-1:x"] = "x.sql", ["2@web-1:y"] = "y.sql", ["2@web-2:z"] = "z.sql" },
            Failures = ["3@web-1:y"],
        };

        run.Play().ShouldBe("1@web-1 1@web-2 2@web-1:x 3@web-1:x 2@web-1:y 3@web-1:y");

        run.Requests.Count.ShouldBe(1);
        run.Direct(DirectiveKind.Retry).ShouldBe("3@web-1:y 2@web-2:z 3@web-2:z");
        run.Scenario.Current.Approvals[^1].Request.StepNumbers.ShouldBe([2, 3]);
        run.Commands[^3..].ShouldBe(["/srv/import y.sql", "/srv/generate z", "/srv/import z.sql"]);
        (run.Scenario.State, run.Requests.Count).ShouldBe((SessionState.Completed, 2));
    }

    [Fact]
    public void NestedSteps_OnDifferentHosts_FinishAnItemBeforeTheNext()
    {
        var run = new PlayedRun($"{{for_each: [x, y], steps: [{{hosts: web-1, {Generate[1..]}, {{hosts: [web-2, web-3], {Import[1..]}]}}")
        {
            Stdout = { ["1@web-1:x"] = "x.sql", ["1@web-1:y"] = "y.sql" },
            Failures = ["2@web-3:x"],
        };

        run.Play().ShouldBe("1@web-1:x 2@web-2:x 2@web-3:x");

        run.Direct(DirectiveKind.Retry).ShouldBe("2@web-3:x 1@web-1:y 2@web-2:y 2@web-3:y");
        run.Commands[^1].ShouldBe("/srv/import y.sql");
    }

    [Fact]
    public void Condition_OnAnEarlierStepOfTheLoop_IsDecidedForEachItem()
    {
        var run = new PlayedRun("{hosts: web-1, for_each: [x, y], steps: [{id: has, command: [test, -e, '/srv/{{item}}'], on_failure: continue}, "
            + "{when: 'steps.has.exit_code != 0', command: [mkdir, '/srv/{{item}}'], irreversible: true}]}")
        {
            Policy = AsWritten,
            Failures = ["1@web-1:y"],
        };

        run.Play().ShouldBe("1@web-1:x 1@web-1:y 2@web-1:y");
        (run.Scenario.State, run.Requests.Count).ShouldBe((SessionState.Completed, 1));
    }

    [Theory]
    [InlineData("item != 'ann'", "1@web-1:bob 1@web-1:cy")]
    [InlineData("['a'].exists(item, item == 'b')", "")]
    public void Condition_CanReadTheItem(string condition, string expected)
    {
        var run = new PlayedRun($"{{hosts: web-1, when: \"{condition}\", {Credit}}}");

        run.Play().ShouldBe(expected);
        run.Scenario.State.ShouldBe(SessionState.Completed);
        run.Scenario.Current.Approvals.SelectMany(approval => approval.Request.Rules).ShouldNotContain(rule => rule.Id == "loop.resumes");
    }

    [Fact]
    public void ContinueThenFail_TriesEveryItem_AndListsTheFailedOnes()
    {
        var run = new PlayedRun(
            $"{{hosts: web-1, for_each: [x, y, z], on_failure: continue_then_fail, steps: [{Generate}, {Import}]}}",
            "{hosts: [web-1, web-2], command: [/srv/prune], irreversible: true, on_failure: continue_then_fail}",
            "{hosts: web-1, command: [/srv/report], irreversible: true}")
        {
            Stdout = { ["1@web-1:y"] = "y.sql", ["1@web-1:z"] = "z.sql" },
            Policy = AsWritten,
            Failures = ["1@web-1:x", "2@web-1:z", "3@web-1"],
        };

        run.Play().ShouldBe("1@web-1:x 1@web-1:y 2@web-1:y 1@web-1:z 2@web-1:z 3@web-1 3@web-2 4@web-1");

        run.Scenario.State.ShouldBe(SessionState.Failed);
        run.Scenario.Current.Detail.ShouldNotBeNull().ShouldMatch(@"step 1 .* item 1 of 3 \(x\).*step 2 .* item 3 of 3 \(z\).*step 3 .* failed on web-1");
    }

    [Fact]
    public void Continue_OnASingleStep_StillLeavesTheLoop()
    {
        var run = new PlayedRun($"{{hosts: web-1, on_failure: continue, {Credit}}}", "{hosts: web-1, command: [uptime]}")
        {
            Policy = AsWritten,
            Failures = ["1@web-1:bob"],
        };

        run.Play().ShouldBe("1@web-1:ann 1@web-1:bob 2@web-1");
        run.Scenario.State.ShouldBe(SessionState.Completed);
    }

    [Fact]
    public void AutomaticRetry_RepeatsOnlyItsItem_AndEachItemHasItsOwn()
    {
        var run = new PlayedRun("{hosts: web-1, retry: {max_attempts: 1}, for_each: [ann, bob, cy], command: [test, -e, '/srv/{{item}}']}")
        {
            Failures = ["1@web-1:ann", "1@web-1:cy"],
        };

        run.Play().ShouldBe("1@web-1:ann 1@web-1:ann 1@web-1:bob 1@web-1:cy 1@web-1:cy");
        (run.Scenario.State, run.Requests.Count).ShouldBe((SessionState.Completed, 0));
    }

    [Fact]
    public void Retry_AfterACleanup_StartsAtTheFirstItem()
    {
        var run = new PlayedRun($"{{hosts: web-1, {Credit}}}", "{hosts: web-1, command: [/srv/reset], irreversible: true, always: true}")
        {
            Failures = ["1@web-1:bob"],
        };

        run.Play().ShouldBe("1@web-1:ann 1@web-1:bob 2@web-1");

        DirectiveRules.GetAvailableDirectives(run.Scenario.Current)[0].Effect.ShouldEndWith("it repeats all of its items");
        run.Direct(DirectiveKind.Retry).ShouldBe("1@web-1:ann 1@web-1:bob 1@web-1:cy 2@web-1");
    }

    [Fact]
    public void Rollback_ReachesEveryStepAndHostThatHasRunAnItem()
    {
        var run = new PlayedRun("{hosts: [web-1, web-2], for_each: [x, y], steps: ["
            + "{command: [mkdir, '/srv/{{item}}'], rollback: {command: [rmdir, '/srv/{{item}}']}}, "
            + "{command: [touch, '/srv/{{item}}/a'], rollback: {command: [rm, '/srv/{{item}}/a']}}]}")
        {
            Failures = ["1@web-1:y"],
        };

        run.Play().ShouldBe("1@web-1:x 2@web-1:x 1@web-1:y");

        run.Direct(DirectiveKind.Rollback).ShouldBe("-2@web-1 -1@web-1");
    }

    [Fact]
    public void Resume_SkipsTheRestOfTheLoop()
    {
        var run = new PlayedRun($"{{hosts: web-1, for_each: [x, y], steps: [{Generate}, {Import}]}}", "{hosts: web-1, command: [uptime]}")
        {
            Stdout = { ["1@web-1:x"] = "x.sql" },
            Failures = ["1@web-1:y"],
        };
        run.Play();

        run.Direct(DirectiveKind.Resume).ShouldBe("3@web-1");
        run.Scenario.Current.Steps.Select(step => step.State).ShouldBe([StepState.Failed, StepState.Succeeded, StepState.Succeeded]);
    }

    [Theory]
    [InlineData("-rf", "would treat as an option")]
    [InlineData("/etc", "stricter")]
    public void OutputOfAnItem_IsCheckedBeforeItIsUsed(string value, string problem)
    {
        var run = new PlayedRun($"{{hosts: web-1, for_each: [x], steps: [{Generate}, {{command: [chmod, -R, '777', '{{{{steps.gen.file}}}}'], irreversible: true}}]}}")
        {
            Stdout = { ["1@web-1:x"] = value },
        };

        run.Play().ShouldBe("1@web-1:x");
        run.Scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldContain(problem);
    }

    [Fact]
    public void Approvers_ReadTheAuthorsScriptAndTheItems()
    {
        var run = new PlayedRun("{hosts: web-1, for_each: [a, 'b c'], command: 'test -d /srv && echo {{item}} >>/srv/log', irreversible: true}");

        var view = SessionViewBuilder.BuildStepView(run.Scenario.Current, 1, run.Scenario.Current.Labels);

        view.Command.Argv.ShouldBe([ScriptInputFormatter.AdHocHeader + "test -d /srv && echo {{item}} >>/srv/log"]);
        view.Fields.ShouldContain(new NamedValue("for_each", "2 items: a 'b c'"));
        view.ApprovalPolicy.ShouldBe("1 of approver");
        run.Scenario.Current.OpenApproval!.Request.TimeLimit.ShouldBe("5m per item");
    }

    [Theory]
    [InlineData("x\n..", "")]
    [InlineData("x\n.", "")]
    [InlineData("x\ny", " 2@web-1:x 2@web-1:y")]
    public void WorkingDirectory_TakesTheItem_UnlessItIsNoName(string list, string expected)
    {
        var run = new PlayedRun(Find, "{hosts: web-1, for_each: '{{steps.a.v}}', cwd: '/srv/{{item}}', command: [make], irreversible: true}")
        {
            Stdout = { ["1@web-1"] = list, ["1@web-2"] = "" },
        };

        run.Play().ShouldBe("1@web-1 1@web-2" + expected);
    }

    [Fact]
    public void EmptyItem_IsRefusedWhereADotIs()
    {
        var run = new PlayedRun(
            "{id: a, hosts: web-1, command: [cat, /srv/list.json], outputs: [{name: v, type: list, json: /names}]}",
            "{hosts: web-1, for_each: [x, '{{steps.a.v}}'], command: [rm, -r, '/srv/exports/{{item}}'], irreversible: true}")
        {
            Stdout = { ["1@web-1"] = """{"names": ["a", ""]}""" },
        };

        run.Play().ShouldBe("1@web-1");
        run.Scenario.Current.Steps[1].Detail.ShouldNotBeNull().ShouldContain("escapes its directory");
    }

    [Fact]
    public void Crashes_NeverRepeatAnItemUnasked()
    {
        var crashes = 0;
        for (var seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            var body = seed % 2 == 0 ? Credit : $"for_each: [ann, bob, cy], steps: [{{{Credit.Split("], ", 2)[1]}}}, {{{Credit.Split("], ", 2)[1]}}}]";
            var run = new PlayedRun($"{{hosts: [web-1, web-2], rollout: {{at_once: {random.Next(1, 3)}}}, {body}}}");
            var (ran, asked) = (new HashSet<string>(), new HashSet<string>());
            for (var turn = 0; !run.Scenario.Current.Ended; turn++)
            {
                turn.ShouldBeLessThan(500);
                crashes += PlayTurn(run, random, ran, asked);
            }

            (run.Scenario.State, ran.Count).ShouldBe((SessionState.Completed, seed % 2 == 0 ? 6 : 12), $"seed {seed}");
            SessionScenario.SerializeState(run.Scenario.ReplayHistory()).ShouldBe(SessionScenario.SerializeState(run.Scenario.Current));
        }

        crashes.ShouldBeGreaterThan(60);
    }

    /// <param name="asked">The commands that the run has shown as unknown when a person retried it.</param>
    private static int PlayTurn(PlayedRun run, Random random, HashSet<string> ran, HashSet<string> asked)
    {
        var (scenario, session) = (run.Scenario, run.Scenario.Current);
        if (session.State == SessionState.Paused)
        {
            var unknown = session.Steps.SelectMany(step => step.Items.Values.SelectMany(items => items)
                .Where(item => item.Outcome == StepOutcome.Unknown).Select(item => $"{step.Number}@{item.Host}:{item.Item}"));
            asked.UnionWith(unknown);
            var directive = DirectiveRules.GetAvailableDirectives(session)[0].Directive;
            scenario.ExecuteCommand(new GiveDirective(directive, "go on") { Actor = SessionTestData.Operator });
        }
        else if (session.OpenApproval is not null)
        {
            scenario.CastVote(approved: true);
        }
        else if (session.Run is null)
        {
            scenario.AssignWorker(random.Next(2) == 0 ? SessionTestData.WorkerA : SessionTestData.WorkerB);
        }
        else
        {
            var (crashes, hasRun) = (random.Next(4) == 0, random.Next(2) == 0);
            foreach (var name in !crashes || hasRun ? run.Finish(session, reports: !crashes) : [])
                (ran.Add(name) | asked.Remove(name)).ShouldBeTrue($"{name} ran twice");
            if (crashes)
                scenario.ApplyInput(new SessionInput.WorkerDisconnected(scenario.Worker, scenario.Assignment));
            return crashes ? 1 : 0;
        }

        return 0;
    }
}
