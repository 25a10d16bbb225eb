using Cavra.Actors.Clouds;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Presets;

/// <summary>Tests that only the verb and the options decide what a command on a cloud is, and never a name.</summary>
public sealed class CloudVerbTests
{
    private const string Listed = "listed";
    private const string Read = "read";
    private const string Change = "change";
    private const string Deletion = "deletion";

    private static readonly string[] Names =
        ["shop", "get-api", "search-db", "list", "describe", "get", "read-replica", "cancel-job", "ls", "show", "delete-me", "stop-gap", "instances"];

    [Theory]
    [InlineData("hcloud server delete NAME", Deletion)]
    [InlineData("hcloud --context NAME server delete web", Deletion)]
    [InlineData("hcloud server --new-option NAME delete web", Deletion)]
    [InlineData("hcloud zone rrset delete NAME www A", Deletion)]
    [InlineData("gcloud --project NAME sql instances delete NAME", Deletion)]
    [InlineData("gcloud compute instance-groups managed delete-instances NAME --instances NAME", Deletion)]
    [InlineData("gcloud compute instance-groups managed resize-requests delete NAME", Deletion)]
    [InlineData("gcloud access-context-manager perimeters delete NAME", Deletion)]
    [InlineData("gsutil -u NAME rm gs://b/x", Deletion)]
    [InlineData("gsutil hmac delete NAME", Deletion)]
    [InlineData("az storage blob delete-batch -s NAME", Deletion)]
    [InlineData("az vm deallocate -g NAME -n NAME", Deletion)]
    [InlineData("az rest --url NAME --method delete", Deletion)]
    [InlineData("aws --query NAME kms schedule-key-deletion --key-id NAME", Deletion)]
    [InlineData("aws --reg NAME --no-pag ecr batch-delete-image --image-ids a NAME", Deletion)]
    [InlineData("tofu state rm NAME", Deletion)]
    [InlineData("terraform workspace delete NAME", Deletion)]
    [InlineData("doctl compute droplet delete NAME", Deletion)]
    [InlineData("openstack server delete NAME", Deletion)]
    [InlineData("gcloud sql instances failover NAME", Change)]
    [InlineData("gcloud --project NAME sql instances promote-replica NAME", Change)]
    [InlineData("gcloud run services update NAME", Change)]
    [InlineData("hcloud server change-type NAME cx32", Change)]
    [InlineData("gsutil -u NAME mb gs://b", Change)]
    [InlineData("az vm start -g NAME --name NAME", Change)]
    [InlineData("aws rds failover-db-cluster --db-cluster-identifier NAME", Change)]
    [InlineData("timeout 60 aws lambda publish-version --function-name NAME", Change)]
    [InlineData("aws s3 mb NAME", Change)]
    [InlineData("tofu workspace select NAME", Change)]
    [InlineData("hcloud server describe NAME", Read)]
    [InlineData("gcloud compute instances describe NAME", Read)]
    [InlineData("gcloud secrets versions access latest --secret NAME", Read)]
    [InlineData("az webapp show -g NAME -n NAME", Read)]
    [InlineData("aws lambda get-function --function-name NAME", Read)]
    [InlineData("doctl compute droplet get NAME", Read)]
    [InlineData("aws rds describe-db-instances --db-instance-identifier NAME", Listed)]
    [InlineData("gcloud sql instances describe NAME", Listed)]
    public void Name_DoesNotChangeTheDecision(string command, string expected)
    {
        foreach (var name in Names)
            Classify(command.Replace("NAME", name, StringComparison.Ordinal)).ShouldBe(expected, name);
    }

    [Theory]
    [InlineData("gcloud compute disks snapshot list")]
    [InlineData("gcloud compute instance-groups managed abandon-instances list")]
    [InlineData("gcloud compute ssh get-api")]
    [InlineData("gcloud sql instances --new-option list clone a b")]
    [InlineData("hcloud server request-console list")]
    [InlineData("flyctl scale count list")]
    [InlineData("gcloud storage objects compose cp gs://b/x -")]
    public void UnknownVerb_BeforeANameLikeARead_IsAChange(string command) => Classify(command).ShouldBe(Change);

    [Theory]
    [InlineData("aws s3 sync s3://a s3://b --del")]
    [InlineData("aws s3 sync --dele s3://a s3://b")]
    [InlineData("aws s3 --delet sync s3://a s3://b")]
    [InlineData("gcloud storage rsync gs://a gs://b --delete-unm")]
    [InlineData("az storage blob sync -c a -s https://b --del=true")]
    [InlineData("az rest --meth=delete --url x")]
    [InlineData("gsutil rsync -rd gs://a gs://b")]
    [InlineData("tofu apply -destroy=1")]
    [InlineData("hcloud server \"$(cat verb)\" web")]
    public void AbbreviatedOrComputedDeletion_NeedsTwoApprovers(string command) => Classify(command).ShouldBe(Deletion);

    [Theory]
    [InlineData("", Listed)]
    [InlineData("--format='value(name,zone.basename(),networkInterfaces[0].accessConfigs[0].natIP)'", Listed)]
    [InlineData("--format 'table[box,no-heading](name:label=VM, status, labels.list())' --sort-by='~creationTimestamp'", Listed)]
    [InlineData("--format='json(name,machine_type)' --limit 5", Listed)]
    [InlineData("--filter='status=RUNNING AND (name~^web- OR -labels.env:prod) zone:(a b)'", Listed)]
    [InlineData("--format=json", Read)]
    [InlineData("--format yaml", Read)]
    [InlineData("--format='value(name)' --format=flattened", Read)]
    [InlineData("--format='value(name,metadata.items)'", Read)]
    [InlineData("--format='json(name) json(masterAuth)'", Read)]
    [InlineData("--format='json()'", Read)]
    [InlineData("--format='value(.)'", Read)]
    [InlineData("--format='value(name.format(\"{0}\",metadata))'", Read)]
    [InlineData("--format='value(firstof(metadata))'", Read)]
    [InlineData("--filter='metadata.items.value~^pass'", Read)]
    [InlineData("--filter='name:web AND hunter2'", Read)]
    [InlineData("--sort-by=metadata.items[0].value", Read)]
    [InlineData("--flatten=metadata.items", Read)]
    [InlineData("--log-http", Read)]
    [InlineData("--flags-file=flags.yaml", Read)]
    public void List_JustRuns_OnlyWithHarmlessFields(string options, string expected)
    {
        foreach (var resource in new[] { "compute instances", "container clusters", "compute backend-services" })
            Classify($"gcloud {resource} list {options}").ShouldBe(expected, resource);
    }

    [Fact]
    public void List_WithTheFormatInAVariable_Asks() => Classify("CLOUDSDK_CORE_FORMAT=json gcloud compute instances list").ShouldBe(Read);

    private static string Classify(string script)
    {
        var cloud = new InventoryCloud
        {
            Name = "any",
            Environment = TargetEnvironment.Prod,
            Programs = ["aws", "az", "gcloud", "gsutil", "hcloud", "tofu", "terraform", "doctl", "openstack", "flyctl"],
            ReadCredential = "key-read",
        };
        var question = new PolicyQuestion
        {
            Profile = EnvironmentProfile.ProdStandard,
            Command = new() { Argv = [script], Shell = true },
            TargetRules = TargetCommandRules.Find(new PlannedWorkerTarget
            {
                Kind = InventoryCloud.KindName,
                Name = cloud.Name,
                Labels = cloud.Labels,
                Endpoints = [],
                Logins = [],
                Settings = PlannedCloud.CreateSettings(cloud),
            }),
        };
        var decision = PolicyEvaluator.Evaluate(question, Team);
        decision.Verdict.ShouldNotBe(Verdict.Deny, decision.Reason);
        if (decision.TwoKey)
            return Deletion;
        if (ReadOnlyStepAnalyzer.IsReadOnly(question, Team))
            return Listed;
        return decision.Rules.Any(rule => rule.Id == TargetCommandRules.ReadRuleId) ? Read : Change;
    }
}
