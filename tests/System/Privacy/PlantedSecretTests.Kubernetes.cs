using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Privacy;

// Plants values in Helm's options and files, in a pod, and in a Git remote. Ordinary values contain "narwhal", and must stay visible.
public sealed partial class PlantedSecretTests
{
    [RealKubernetesFact]
    public async Task Helm_GetsSecretsInEveryWay_InstallsWhatPlainHelmDoes()
    {
        const string Options = """
            ./chart -f values.yaml --set 'a=walrus\,set,size=3,list={first,walrus-item}' --set-string=b=walrus-string --set pin=48213377
            --set-json 'c={"port":25,"x.y":["walrus-\"json"]}' --set-literal 'd=walrus,{lit}\' --set e=walrus-4722 --set-string e=last
            --set env[0].name=RELAY --set env[0].value=walrus-env --set auth.password=walrus-pw --set image.tag=narwhal-2025
            """;
        var name = await _site.AddClusterOnceAsync();
        var options = Options.ReplaceLineEndings(" ");
        await _site.RunBashAsync($"helm install plain {options}");

        await TypeAsync($"kubens {name}\nhelm install app {options}\n:submit\nhelm get values app\n:submit\n", "shell", "shop");

        var secrets = await _site.RunBashAsync("for app in plain app; do kubectl get secret $app -o jsonpath={.data.values} | base64 -d; echo; done");
        secrets.Trim().Split('\n').Distinct().ShouldHaveSingleItem().ShouldContain($"{Word}-item");
        var seen = await AssertUnseenAsync();
        seen.ShouldMatch("(?s)size=3.*--set image.tag=narwhal-2025.*tag: narwhal-2025");
        seen.ShouldNotContain("48213377");
        _votes.ShouldBe(2);
    }

    [RealKubernetesFact]
    public async Task Helm_PrintsItsValues_NobodyElseSeesThem()
    {
        var name = await _site.AddClusterOnceAsync();

        await TypeAsync($"kubens {name}\nhelm template app ./chart -f values.yaml --set a=walrus-set\n:submit\n", "shell", "shop");

        (await AssertUnseenAsync()).ShouldMatch(@"(?s)kind: Secret.*\*\*\*.*narwhal-2024");
    }

    [RealKubernetesFact]
    public async Task Exec_PrintsSecretsOfThePod_NobodyElseSeesThem()
    {
        var name = await _site.AddClusterOnceAsync();
        var exec = $"kubectl -n {name} exec api --";

        await TypeAsync($"{exec} sh -c 'printenv RELAY MAIL_HOST; cat mounted/licence | base64; env'\n:submit\n", "shell", "shop");
        (await AssertUnseenAsync()).ShouldContain("***\nnarwhal.example.org\n***\nRELAY=***");

        // The pod keeps the old value. Times have whole seconds, so write until the Secret is newer.
        await Poller.UntilAsync(async () => await _site.RunBashAsync("""
            kubectl patch secret mail -p "{\"stringData\":{\"RELAY\":\"rotated-$RANDOM\"}}" >/dev/null
            kubectl get pod/api secret/mail -o jsonpath='{range .items[*]}{.metadata.managedFields[-1].time}{"\n"}{end}' | uniq | wc -l
            """) is ['2', ..]);
        var screen = await TypeAsync($"{exec} env\n:submit\n{exec} printenv RELAY\n:submit\n", "shell", "shop");

        await AssertUnseenAsync();
        screen.ShouldMatch(@"(?s)RELAY=\*\*\*\s+MAIL_HOST=narwhal.example.org.*the output is hidden");
    }

    [Fact]
    public async Task GitRemote_HasAToken_NobodySeesIt()
    {
        await _site.Hosts.RunCommandAsync("web-1", $"""
            cd /srv/shop; git init -q app; cd app
            git remote add a https://{Word}7Rk2LmZp9XvB4nT@git.example.org/a; git remote add b https://narwhal@git.example.org/b
            """);

        await TypeAsync("cd /srv/shop/app\ngit remote -v\ncat .git/config\n", "shell", "web-1");

        (await AssertUnseenAsync()).ShouldMatch(@"(?s)https://\*\*\*@git.example.org/a.*https://narwhal@git.example.org/b");
    }

    [Theory]
    [InlineData($"helm upgrade app /srv/chart --set-string stripe.key={Word}-4722")]
    [InlineData($"helm upgrade app /srv/chart -f - <<EOF\nstripe: {{key: {Word}-4722}}\nEOF")]
    [InlineData($"git clone https://{Word}7Rk2LmZp9XvB4nT@git.example.org/a")]
    public async Task Api_GetsACommandWithASecret_RefusesItWithoutARecord(string command)
    {
        using var client = _site.Installation.CreateClient("operator");

        using var response = await client.PostAsJsonAsync("/api/v1/commands", new { command, hosts = new JsonArray("web-1"), ticket_id = _ticket });

        var problem = await response.Content.ReadAsStringAsync();
        problem.ShouldContain("secret_in_command");
        AssertHasNoWord("refusal", problem);
        await AssertUnseenAsync();
    }
}
