namespace Cavra.Actors.SystemTests.Wrap;

public sealed partial class WrapTests
{
    [Fact]
    public async Task Agent_DownloadsOnlyFilesWithoutCredentials_AndNobodyIsAskedAboutOthers()
    {
        var name = _program.Name;
        await _program.ReadHostAsync($"mkdir {name}; cd {name}; echo PASSWORD=Xk29fjq0Lm3zPw81 >.env; ln -s .env link; ln .env hard; echo plain >log");

        var result = await _program.RunAgentAsync("""
            for file in .env link hard log; do scp web-1:$N/$file copy; cat copy 2>/dev/null || echo refused; done
            ssh web-1 cat $N/link
            """);

        result.Lines[..4].ShouldBe(["refused", "refused", "refused", "plain"], result.Error);
        result.Error.ShouldContain("An AI agent cannot download");
        result.Error.ShouldNotContain("use scp");
        _program.Requests.ShouldHaveSingleItem().ToJsonString().ShouldContain($"{name}/log");
    }

    [Fact]
    public async Task Archive_IsPipedToAHostAndBack_Intact()
    {
        await _program.ReadHostAsync($"mkdir {_program.Name}");

        var result = await _program.RunScriptAsync("""
            set -e -o pipefail
            head -c 3000000 /dev/urandom >data; mkdir back
            tar czf - data | ssh web-1 tar xzf - -C $N
            ssh web-1 "cd $N && tar cf - data | gzip" | tar xzf - -C back
            cmp data back/data
            """);

        result.ExitCode.ShouldBe(0, result.Error);
        _program.Requests[^1].ToJsonString().ShouldContain("reads.download");
    }

    [Fact]
    public async Task PipedManifest_HasADryRun_AndIsNotInTheCommand()
    {
        await _program.RunPlainAsync("kubectl create namespace $N");

        var result = await _program.RunScriptAsync("""
            kubectl create configmap piped --from-literal=row=planted --dry-run=client -o yaml | kubectl --context prod-eu -n $N apply -f -
            """);

        result.Lines.ShouldBe(["configmap/piped created"], result.Error);
        var request = _program.Requests.ShouldHaveSingleItem();
        $"{request["title"]} {request["commands"]}".ShouldNotContain("planted");
        request["findings"]!.ToJsonString().ShouldContain("planted");
        using var approver = _site.Installation.CreateClient("approver");
        (await approver.GetStringAsync(new Uri($"/api/v1/executions/{request["session_id"]}/documents", UriKind.Relative))).ShouldContain("planted");
    }

    [Fact]
    public async Task Agent_CannotFetchWhatItsPersonDownloaded()
    {
        await _program.ReadHostAsync($"echo PASSWORD=Xk29fjq0Lm3zPw81 >{_program.Name}.env");
        (await _program.RunScriptAsync("scp web-1:$N.env own")).ExitCode.ShouldBe(0);
        var run = _program.Requests.ShouldHaveSingleItem()["session_id"];

        var result = await _program.RunAgentAsync($"dotnet {WrappedProgram.Cli} cp --run {run} copy");

        result.Error.ShouldContain("person_required");
    }
}
