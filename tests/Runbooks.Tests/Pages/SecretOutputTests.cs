using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Tests.Pages;

/// <summary>Tests that a block that prints a Kubernetes Secret is a manual step, so that its output is not stored.</summary>
public sealed class SecretOutputTests
{
    [Theory]
    [InlineData("kubectl get secret -n shop login --template={{.data.pass}} | base64 --decode")]
    [InlineData("kubectl get --template '{{.data.pass | base64decode}}' secret login")]
    [InlineData("kubectl get -n shop secret/login -ojsonpath='{.data.pass}'")]
    [InlineData("kubectl -o yaml get configmap,secrets")]
    [InlineData("kubectl get -A Secret --output=custom-columns=D:.data")]
    [InlineData("kubectl get \\\n  secrets.v1 login \\\n  -o json |\n  jq .data")]
    [InlineData("kubectl get secret login -v=8")]
    [InlineData("k get secret login -o yaml")]
    [InlineData("kubectl get --raw /api/v1/namespaces/shop/secrets/login")]
    [InlineData("oc extract secret/login --to=-")]
    [InlineData("kubectl view-secret login pass")]
    [InlineData("kubectl create token deployer")]
    [InlineData("kubectl config view --raw")]
    [InlineData("echo \"$(kubectl get secret login --template={{.data.pass}})\"")]
    [InlineData("PW=$(kubectl get secret login --template={{.data.pass}})\necho \"$PW\" | base64 -d")]
    [InlineData("kubectl get secret login --template={{.data.pass}} | base64 -d > pw && cat pw")]
    [InlineData("export PW=$(kubectl get secret login --template={{.data.pass}})\nprintenv PW")]
    [InlineData("RAW=$(kubectl get secret login --template={{.data.pass}})\nPW=$(echo \"$RAW\" | base64 -d)\necho \"$PW\"")]
    public void Load_BlockThatPrintsSecret_IsManualStep(string script) => LoadStep(script).Ask.ShouldNotBeNull().Text.ShouldContain("prints a secret");

    [Theory]
    [InlineData("kubectl get secret login")]
    [InlineData("kubectl get -n shop secrets -o name")]
    [InlineData("kubectl get pods -n secrets -o yaml")]
    [InlineData("kubectl get pods -o yaml | grep secret")]
    [InlineData("kubectl get externalsecrets -o yaml")]
    [InlineData("kubectl get secret login --template={{.data.key}} > key")]
    [InlineData("kubectl create secret generic a --from-file=k --dry-run=client -o yaml | kubectl apply -f -")]
    [InlineData("PW=$(kubectl get secret login --template={{.data.pass}} | base64 -d)")]
    [InlineData("kubectl get secret login --template={{.data.crt}} > crt\ncat crt | openssl x509 -noout -dates\ncat other")]
    [InlineData("PW=$(kubectl get secret login --template={{.data.pass}})\nUP=$(redis-cli -a \"$PW\" ping)\necho \"$UP\"")]
    public void Load_BlockThatPrintsNoSecret_IsCommandStep(string script) => LoadStep(script).Ask.ShouldBeNull();

    private static RunbookStep LoadStep(string script)
    {
        var loaded = RunbookLoader.Load($"---\nrunbook: {{id: rb-a}}\n---\n# A\n\n```bash\n{script}\n```\n", RunbookFormat.Markdown);
        loaded.Problems.ShouldBeEmpty();
        return loaded.Runbook!.Steps.ShouldHaveSingleItem();
    }
}
