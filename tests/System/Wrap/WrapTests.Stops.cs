namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>Tests retries, and what a script or an agent can still change after a call without a result.</summary>
public sealed partial class WrapTests
{
    [Theory]
    [InlineData("ssh web-9 true")]
    [InlineData("touch reject; ssh web-1 touch $N.first; rm reject; false")]
    public async Task Script_AfterARefusalOrRejection_CanOnlyRead(string failure)
    {
        var result = await _program.RunScriptAsync($$"""
            if { {{failure}}; }; then :; else ssh web-1 touch $N.second; echo $?; fi
            ssh web-1 "ls | grep -c $N"
            """);

        result.Lines.ShouldBe(["255", "0"]);
        result.Error.ShouldContain("script_stopped");
        (await _program.ListRunsAsync()).ShouldAllBe(run => run["completed_at"] != null);
    }

    [Fact]
    public async Task Agent_ItsScriptIsStopped_ButItsNextCommandGoesOn()
    {
        var result = await _program.RunAgentAsync("""
            bash -c 'x=$(timeout 60 ssh web-9 true) || ssh web-1 touch $N.script; echo $?'
            ssh web-1 touch $N.next; echo $?
            """);

        result.Lines.ShouldBe(["255", "0"]);
        (await _program.ReadHostAsync($"ls {_program.Name}.*")).ShouldBe($"{_program.Name}.next\n");
    }

    [Fact]
    public async Task Agent_CallTimesOut_RetryJoinsIt_AndNoOtherChangeIsAccepted()
    {
        var result = await _program.RunAgentAsync("""
            limit() { sed -i "s/\"call_timeout_seconds\":[0-9]*/\"call_timeout_seconds\":$1/" $CAVRA_WRAP/settings.json; }
            change() { ssh web-1 "echo x >>$N; wc -l <$N"; }
            touch hold; limit 3
            until change 2>said; grep -q 'no result yet: run' said; do :; done
            waiting; limit 100
            ssh web-1 touch $N.other; echo "other $?"
            ssh web-1 echo read
            rm hold
            change; change
            """);

        result.Lines.ShouldBe(["other 255", "read", "1", "2"]);
        result.Error.ShouldContain("change_pending");
        _program.Requests.Count.ShouldBe(2);
    }

    [Fact]
    public async Task CavraDo_InsideTheWrapper_JoinsItsEarlierRun_AndIsNoWayAroundAPendingChange()
    {
        var result = await _program.RunAgentAsync($$"""
            change=(dotnet {{WrappedProgram.Cli}} do --hosts web-1 "echo x >>$N; wc -l <$N")
            touch hold
            "${change[@]}" & waiting; kill $!; wait $!
            dotnet {{WrappedProgram.Cli}} do --hosts web-1 -- touch $N.other; echo "other $?"
            dotnet {{WrappedProgram.Cli}} do --hosts web-1 -- echo read
            rm hold
            "${change[@]}"; "${change[@]}"
            """);

        result.Lines.ShouldBe(["other 1", "read", "1", "2"]);
        result.Error.ShouldContain("change_pending");
        _program.Requests.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Agent_ItsShellIsKilled_TheOrphansResultDoesNotCountAsDelivered()
    {
        var result = await _program.RunAgentAsync("""
            touch hold
            bash -c '(ssh web-1 "echo x >>$N; wc -l <$N" >/dev/null; touch done); :' & shell=$!
            waiting; kill -KILL $shell; wait $shell
            rm hold; until [ -e done ]; do ssh web-1 true; done
            ssh web-1 "echo x >>$N; wc -l <$N"
            """);

        result.Lines.ShouldBe(["1"]);
    }

    [Fact]
    public async Task UnknownOutcome_IsNeverRepeated_AndEndsAllChanges()
    {
        await _program.ReadHostAsync($"printf '#!/bin/sh\\necho x >>{_program.Name}.log\\n"
            + $"p=$$; until grep -q sshd /proc/$p/comm; do p=$(cut -d\" \" -f4 /proc/$p/stat); done; kill -KILL $p\\n' >{_program.Name}; chmod +x {_program.Name}");

        var result = await _program.RunAgentAsync("""
            ssh web-1 ./$N; echo $?
            ssh web-1 ./$N; echo $?
            ssh web-1 touch $N.other; echo $?
            ssh web-1 cat $N.log
            """);

        result.Lines.ShouldBe(["255", "255", "255", "x"]);
        result.Error.ShouldContain("outcome_unknown");
        _program.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task WaitingRequest_NobodyWaitsForTenMinutesOrTheWrapperExits_IsWithdrawn()
    {
        var result = await _program.RunAgentAsync("""
            touch hold
            abandon() { ssh web-1 touch $N.$1 & waiting; kill -KILL $!; wait $!; }
            abandon first
            sed -i 's/"waited_at":"[0-9]*/"waited_at":"2020/' $CAVRA_WRAP/calls.json
            until cavra run list --ticket "$CAVRA_TICKET" --state cancelled -o json | grep -q session_id; do :; done
            abandon second
            """);

        (await _program.ListRunsAsync()).Select(run => run["state"]!.ToString()).ShouldBe(["cancelled", "cancelled"]);
        result.Error.ShouldContain("withdrew run");
    }

    [Fact]
    public async Task WrapperIsKilled_ItsWaitingCallWithdraws_AndLaterCallsSendNothing()
    {
        var result = await _program.RunScriptAsync("""
            touch hold
            ssh web-1 touch $N >/dev/null 2>&1 & waiting
            exec >/dev/null 2>&1
            kill -KILL $PPID; wait
            ssh web-1 true; echo $? >later; mv later ended
            """);
        var ended = Path.Combine(_program.Folder, "ended");
        await WrappedProgram.Poller.UntilAsync(() => File.Exists(ended));

        result.ExitCode.ShouldBe(137);
        (await File.ReadAllTextAsync(ended)).ShouldBe("255\n");
        (await _program.ListRunsAsync()).ShouldHaveSingleItem()["state"]!.ToString().ShouldBe("cancelled");
    }

    [Fact]
    public async Task Agent_WithALoadedSshKey_IsWarnedAbout()
    {
        var cli = $"dotnet {WrappedProgram.Cli} wrap --agent -- true";

        var result = await _program.RunPlainAsync($"""
            ssh-keygen -q -t ed25519 -N '' -f key
            ssh-agent sh -c '{cli} 2>&1; echo empty; ssh-add -q key; {cli} 2>&1'
            """);

        var reports = result.Output.Split("empty\n");
        reports[0].ShouldNotContain("SSH agent");
        reports[1].ShouldMention("warning ... SSH agent");
    }

    [Fact]
    public async Task Agent_IsRecordedWithItsPerson_AndItsTokenEndsWithTheWrapper()
    {
        var result = await _program.RunAgentAsync("""
            ssh web-1 true
            env -u CAVRA_TOKEN ssh web-1 true; echo $?
            echo $CAVRA_TOKEN >token
            """, "--as", "all_roles");

        result.Lines.ShouldBe(["255"]);
        var run = (await _program.ListRunsAsync()).ShouldHaveSingleItem();
        run["origin"]!.ToJsonString().ShouldMention("agent ... bash");
        run["requested_by"]!.ToString().ShouldNotContain("bash");
        using var client = _site.Installation.CreateClient();
        client.DefaultRequestHeaders.Authorization = new("Bearer", (await File.ReadAllTextAsync(Path.Combine(_program.Folder, "token"))).Trim());
        using var response = await client.GetAsync(new Uri("/api/v1/me", UriKind.Relative));
        response.StatusCode.ShouldBe(System.Net.HttpStatusCode.Unauthorized);
    }
}
