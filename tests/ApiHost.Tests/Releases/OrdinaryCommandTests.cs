using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Kubernetes.Helm;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Releases;

/// <summary>Counts what the rules for secrets cost commands that have none. A command that is neither refused nor rewritten keeps its plan.</summary>
public sealed class OrdinaryCommandTests
{
    private const string Commit = "3f786850e387550fdab836ed7e6dc881de23001b";

    private static readonly string[] Commands = $$$"""
        helm upgrade api ./api --reuse-values --set image.tag=2.4.1
        helm upgrade api ./api --set image.tag={{{Commit}}} --set gitSha={{{Commit}}} --wait
        helm upgrade api ./api --set image.repository=123456789012.dkr.ecr.eu-west-1.amazonaws.com/api,image.digest=sha256:{{{Commit}}}
        helm upgrade api ./api --set replicaCount=4,resources.limits.memory=2Gi,resources.requests.cpu=250m
        helm upgrade api ./api --set-string podAnnotations.restartedAt=2026-11-03T10:15:00Z,podAnnotations.rollme=q7Rk2LmZp9XvB4nTc8Wd
        helm upgrade api ./api --set 'ingress.hosts[0].host=api.example.org,ingress.tls[0].secretName=api-tls-2026'
        helm upgrade api ./api --set 'tolerations[0].key=nvidia.com/gpu,tolerations[0].operator=Exists'
        helm upgrade api ./api --set-json 'nodeSelector={"node.kubernetes.io/instance-type":"m5.2xlarge"}'
        helm upgrade api ./api --set 'env[0].name=LOG_LEVEL' --set 'env[0].value=debug' --set 'args={--workers,8}'
        helm upgrade api ./api --set 'env[0].name=DB_PASSWORD,env[0].valueFrom.secretKeyRef.name=db,env[0].valueFrom.secretKeyRef.key=password'
        helm upgrade api ./api --set 'imagePullSecrets[0].name=registry-2026' --set serviceAccount.create=false
        helm upgrade api ./api --set-literal 'banner=Maintenance on Sunday, 10:00 to 12:00'
        helm upgrade api ./api --set database.url=postgresql://shop@db-1.internal:5432/shop
        helm upgrade api ./api --set stripe.key="$STRIPE_KEY" --set-file tls.key=/tmp/local/tls.key
        helm upgrade api ./api -f values.yaml -f values-prod.yaml --atomic --timeout 10m
        helm upgrade db bitnami/postgresql --set auth.existingSecret=db-2026,auth.secretKeys.adminPasswordKey=admin-2026,auth.username=shop
        helm upgrade cache bitnami/redis --set auth.enabled=true,master.persistence.storageClass=gp3-encrypted,master.persistence.size=20Gi
        helm upgrade grafana grafana/grafana --set admin.passwordKey=admin-password,admin.userKey=admin-user
        helm install lb eks/aws-load-balancer-controller --set clusterName=prod-eu-2026,vpcId=vpc-0a1b2c3d4e5f67890,region=eu-west-1
        helm install dns ./dns --set 'serviceAccount.annotations.eks\.amazonaws\.com/role-arn=arn:aws:iam::123456789012:role/dns'
        helm install edxapp-lms-worker ./edxapp --set fullnameOverride=edxapp-lms-worker-2026
        helm template api ./api --set affinity.topologyKey=topology.kubernetes.io/zone,cache.key=sessions
        helm rollback api 41 --wait
        helm history api --max 20
        helm list -A -f '^api'
        helm get values api --revision 41
        git remote -v
        git clone https://deploy@git.example.org/shop/api.git
        git clone https://ContosoEngineering2026@dev.azure.com/contoso/shop/_git/api
        git clone ssh://git@git.example.org:2222/shop/api.git
        git remote set-url origin git@github.com:shop/edxapp-lms-worker.git
        git pull https://ci-bot-2026@bitbucket.org/shop/api.git main
        git fetch https://$GIT_TOKEN@git.example.org/shop/api.git
        git checkout {{{Commit}}}
        git log --author=ann@example.org --grep='rotate the secret' -5
        git config --get remote.origin.url
        """.Split('\n');

    [Fact]
    public void OrdinaryHelmAndGitCommands_AreNotRefused() => Commands.Where(IsRefused).ShouldBeEmpty();

    [Fact]
    public void OrdinaryHelmAndGitCommands_GainNoMask() => Commands.Where(HasTokenMask).ShouldBeEmpty();

    [Fact]
    public void OrdinaryHelmValues_StayInTheCommand_EvenIfTheChartCannotBeRendered()
    {
        var values = Commands.SelectMany(text => KubeCall.FindAll(new(text)).SelectMany(helm => new HelmSetOptions(helm, text).Values)).ToList();

        TestContext.Current.TestOutputHelper!.WriteLine($"{Commands.Length} commands, {values.Count} values");
        values.ShouldNotBeEmpty();
        values.Where(value => HelmSecretClassifier.IsSecret(value, HelmValueUse.PossiblySecret)).ShouldBeEmpty();
    }

    [Fact]
    public void RecordedPlans_AreNeitherRefusedNorMasked()
    {
        var inputs = Directory.GetFiles(Path.Combine(WorkingCopy.Root, "tests/Stored"), RecordedPlan.FileName, SearchOption.AllDirectories)
            .SelectMany(RecordedPlan.ReadAll).Select(plan => plan.Input).Distinct().ToList();
        var commands = inputs.Where(input => input.Caller != "runbook" && !input.Target.StartsWith("database", StringComparison.Ordinal))
            .SelectMany(input => input.Text.Split(" ;; ")).Distinct().ToList();

        TestContext.Current.TestOutputHelper!.WriteLine($"{inputs.Count} plans, {commands.Count} shell commands");
        commands.ShouldNotBeEmpty();
        commands.Where(IsRefused).ShouldBeEmpty();
        inputs.Select(input => input.Text).Distinct().Where(HasTokenMask).ShouldBeEmpty();
    }

    private static bool IsRefused(string command) => CommandSecretFinding.FindFirstSecret(command, RedactionRules.BuiltIn) is not null
        || KubeSecretFinder.FindWrittenSecret(command, archive: null, CancellationToken.None) is not null;

    private static bool HasTokenMask(string text)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        redactor.MaskText(text);
        return redactor.Counts.Any(count => count.Rule is "url_token" or "slack_token" or "api_token");
    }
}
