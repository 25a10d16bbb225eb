namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>Runs scripts and stand-ins for agents under <c>cavra wrap</c>, with a real server, worker, hosts and cluster.</summary>
public sealed partial class WrapTests : IClassFixture<WrapFixture>, IDisposable
{
    private readonly WrapFixture _site;
    private readonly WrappedProgram _program;

    public WrapTests(WrapFixture site)
    {
        site.SkipIfUnavailable();
        _site = site;
        _program = new(site);
    }

    public void Dispose() => _program.Dispose();

    [Fact]
    public async Task PipedScriptAndData_ReachApprovers_ButNotViewers()
    {
        var result = await _program.RunScriptAsync("""
            ssh web-1 bash -s <<<"echo planted-line >$N.script"
            echo planted-row >rows; scp rows web-1:$N.rows
            ssh web-1 "cat >$N.piped" <rows
            """);

        result.ExitCode.ShouldBe(0, result.Error);
        _program.Requests[0].ToJsonString().ShouldContain("planted-line");
        _program.Requests[1].ToJsonString().ShouldContain("planted-row");
        var seen = await _program.ReadAsViewerAsync();
        seen.ShouldContain($"{_program.Name}.rows");
        seen.ShouldNotContain("planted-");
    }

    [Fact]
    public async Task Script_ChangesAHostAndACluster_AndOneUndoReversesBoth()
    {
        await _program.ReadHostAsync($"echo port=80 >{_program.Name}");
        await _program.RunPlainAsync("kubectl create namespace $N; kubectl -n $N create deployment api --image=api:1");

        var result = await _program.RunScriptAsync("""
            ssh web-1 "cat $N" 2>&1
            ssh web-1 "sed -i s/80/8080/ $N; test -e missing" 2>&1; echo "exit $?"
            ssh web-1 "cat $N"
            kubectl --context prod-eu -n $N scale deploy/api --replicas 4 2>&1
            exit 7
            """, "--reason", "the port is wrong");

        result.Lines.ShouldBe(["port=80", "exit 1", "port=8080", "deployment.apps/api scaled"]);
        result.ExitCode.ShouldBe(7);
        result.Error.ReplaceLineEndings(" ").ShouldMention($"waiting for approval of run ... /executions/ ... run undo --all {_program.Ticket}");
        _program.Requests.Count.ShouldBe(2);
        _program.Requests[0].ToJsonString().ShouldMention("the port is wrong ... More changes may follow");

        (await _program.RunCliAsync("run", "undo", "--all", _program.Ticket, "--watch", "--exit-status")).ExitCode.ShouldBe(0);

        (await _program.ReadHostAsync($"cat {_program.Name}")).ShouldBe("port=80\n");
        (await _program.RunPlainAsync("kubectl -n $N get deploy/api -o jsonpath={.spec.replicas}")).Output.ShouldBe("1");
    }

    [Fact]
    public async Task Script_EditWithAnUnquotedWildcard_IsOfferedNoUndo_ButToldToQuoteIt()
    {
        await _program.ReadHostAsync($"echo BUCKET=old >{_program.Name}");

        var result = await _program.RunScriptAsync("ssh web-1 sed -i 's/^BUCKET=.*/BUCKET=x/' $N");

        result.ExitCode.ShouldBe(0, result.Error);
        result.Error.ShouldMention("no automatic undo ... single quotes");
        result.Error.ShouldNotContain("run undo");
        _program.Requests.ShouldHaveSingleItem().ToJsonString().ShouldContain("single quotes");
    }

    [Fact]
    public async Task UnsupportedCalls_AreRefusedBeforeAnyoneIsAsked_WithWhatToUse()
    {
        (string Call, string Advice)[] calls =
        [
            ("ssh web-1", "shell web-1"), ("ssh -L 5432:db:5432 web-1 true", "sql DATABASE"), ("ssh web-1 htop", "top -b"),
            ("ssh web-9 true", "web-1"), ("ssh root@web-1 true", "sudo"), ("ssh role=web true", "host list"), ("rsync -a . web-1:x", "cp FILE"),
            ("psql -h db.invalid -l", "db list"), ("mysql -h db.invalid", "db list"), ("scp -r . web-1:x", "tar"), ("kubectl get pods", "prod-eu"),
            ("kubectl --context prod-us get pods", "prod-eu"), ("kubectl --context prod-eu port-forward svc/db 5432", "kubectl exec"),
            ("kubectl --context prod-eu edit deploy/api", "kubectl patch"), ("helm list", "--kube-context"),
            ("ssh -F other web-1 true", "hostname 127.0.0.9"), ("scp -F port web-1:x .", "port 2"), ("ssh -F absent web-1 true", "absent"),
            ("ssh -o 'ProxyCommand nc 127.0.0.9 22' web-1 true", "%h"), ("ssh -J stage-1 web-1 true", "through stage-1"),
            ("ssh -S other web-1 true", "open connection"), ("HELM_DRIVER=configmap helm --kube-context prod-eu list", "HELM_DRIVER"),
            ("HELM_KUBEASUSER=ann helm --kube-context prod-eu list", "HELM_KUBEASUSER"), ("KUBERC=rc kubectl --context prod-eu get pods", "KUBERC"),
        ];

        await _program.RunPlainAsync("""
            echo HostName 127.0.0.9 >other; echo Port 2 >port
            echo 'defaults: [{command: get, options: [{name: namespace, default: shop}]}]' >rc
            """);

        var result = await _program.RunAgentAsync(string.Join('\n', calls.Select(call => $"said=$({call.Call} 2>&1); echo $? \"${{said//$'\\n'/ }}\"")));

        foreach (var (line, call) in result.Lines.Zip(calls))
            line.ShouldMention($"255 cavra: ... {call.Advice}");
        result.Lines.Length.ShouldBe(calls.Length);
        (await _program.ListRunsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Targets_AddressOwnContextAndSecondEnvironment_AreMapped()
    {
        _program.Variables["KUBECONFIG"] = _site.Cluster.AdminKubeconfigFile;

        var result = await _program.RunScriptAsync($"""
            echo ServerAliveInterval 5 >harmless
            ssh -F harmless -o BatchMode=yes -i none deploy@{_site.Hosts["web-1"].Address} hostname
            bash -lc 'ssh -F {_site.Hosts.SshConfigPath} stage-1 hostname'
            kubectl get namespace default -o name
            grep -cE 'client-|token|127\.0\.0\.1' "$KUBECONFIG"
            """);

        result.Lines.ShouldBe(["web-1", "stage-1", "namespace/default", "0"]);
        (await _program.ListRunsAsync()).Count.ShouldBe(2);
    }

    [Fact]
    public async Task RealPrograms_OnlyForGitOfflineCommandsAndLoopback()
    {
        await _program.RunPlainAsync("""
            mkdir real
            for name in ssh kubectl; do printf '#!/bin/sh\necho "real ${0##*/} $*"\n' >real/$name; chmod +x real/$name; done
            echo 'contexts: [{name: kind, context: {cluster: c}}]' >own
            echo 'clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]' >>own
            """);
        _program.Variables["KUBECONFIG"] = Path.Combine(_program.Folder, "own");
        _program.Variables["PATH"] = $"{_program.Folder}/real:{WrapFixture.SearchPath}:{Environment.GetEnvironmentVariable("PATH")}";

        var result = await _program.RunScriptAsync("""
            ssh git@git.invalid "git-upload-pack 'shop.git'"
            kubectl --context kind get pods
            helm create chart >/dev/null && helm template chart | grep -c '^kind: Deployment'
            ssh git@git.invalid "git-upload-pack 'shop.git'; id"; echo $?
            """);

        result.Lines.ShouldBe(["real ssh git@git.invalid git-upload-pack 'shop.git'", "real kubectl get pods --context=kind", "1", "255"]);
    }

    [Fact]
    public async Task MaskedOrBinaryOutput_FailsTheCall_AndIsNotWrittenBack()
    {
        await _program.ReadHostAsync($"echo password=Xk29fjq0Lm3zPw81 >{_program.Name}.conf; printf '\\377\\0' >{_program.Name}.bin");

        var result = await _program.RunScriptAsync("""
            ssh web-1 cat $N.conf | ssh web-1 "cat >$N.copy"; echo "${PIPESTATUS[*]}"
            ssh web-1 cat $N.bin >copy; echo $?
            """);

        result.Lines.ShouldBe(["255 255", "255"]);
        result.Error.ShouldContain("output_not_intact");
        _program.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task SecretManifest_IsRenderedLocally_AndTravelsAsAFile()
    {
        await _program.RunPlainAsync("kubectl create namespace $N");

        var result = await _program.RunScriptAsync("""
            kubectl config use-context prod-eu >/dev/null && kubectl config set-context --current --namespace $N >/dev/null
            kubectl create secret generic db --from-literal=password=first-Pa55word --dry-run=client -o yaml | kubectl apply -f -
            """);

        result.Lines.ShouldBe(["secret/db created"]);
        _program.Requests.ShouldHaveSingleItem().ToJsonString().ShouldNotMatch("Pa55word|Zmlyc3Qt");
        (await _program.RunPlainAsync("kubectl -n $N get secret db -o jsonpath={.data.password} | base64 -d")).Output.ShouldBe("first-Pa55word");
    }

    [Fact]
    public async Task FollowedOutput_ReaderEnds_StopsTheRead()
    {
        await _program.ReadHostAsync($"echo first >{_program.Name}");

        var result = await _program.RunScriptAsync("""ssh -n web-1 tail -f $N | head -n 1; echo "${PIPESTATUS[0]}" """);

        result.Lines.ShouldBe(["first", "141"]);
    }

    [Fact]
    public async Task WithoutTicket_GetsOneOfItsOwn_WhichLaterCommandsDoNotJoin()
    {
        _program.Variables["CAVRA_TICKET"] = "";

        var result = await _program.RunScriptAsync("ssh web-1 true && echo $CAVRA_TICKET", "--as", "operator2");

        result.Lines.ShouldHaveSingleItem().ShouldStartWith("wrap-");
        (await _site.RunCliAsync("do", "--as", "operator2", "--hosts", "web-1", "--detach", "-o", "json", "--", "true")).ShouldNotContain(result.Lines[0]);
    }
}
