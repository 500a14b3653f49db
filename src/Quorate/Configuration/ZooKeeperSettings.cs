using System.Text.RegularExpressions;

namespace Quorate;

/// <summary>Classifies a ZooKeeper setting that has no effect outside zoo.cfg.</summary>
internal enum ZooKeeperSetting : byte
{
    /// <summary>Not a ZooKeeper setting; possibly a typo.</summary>
    Unknown,

    /// <summary>Tunes a component that Quorate does not have, or that tunes itself.</summary>
    Ignored,

    /// <summary>Configures encryption.</summary>
    Encryption,

    /// <summary>Configures authentication.</summary>
    Login,

    /// <summary>Requests certificate revocation checks, which are not supported.</summary>
    Revocation,

    /// <summary>Requests ZooKeeper's audit log. Quorate's equivalent is auditLog.</summary>
    Audit,
}

/// <summary>
/// Lists the ZooKeeper 3.9 settings that are ignored among Quorate's own settings; some of them take effect through zoo.cfg. They are
/// accepted, with or without the prefix <c>zookeeper.</c>, and logged. Addresses and members are rejected with Quorate's name for them.
/// </summary>
internal static partial class ZooKeeperSettings
{
    private static readonly string[] s_ignored = Names(
        """
        initLimit syncLimit electionAlg leaderServes connectToLearnerMasterLimit cnxTimeout quorumCnxnTimeoutMs quorumListenOnAllIPs
        quorum.cnxn.threads.size
        peerType standaloneEnabled reconfigEnabled dynamicConfigFile oraclePath localSessionsEnabled localSessionsUpgradingEnabled
        readonlymode.enabled
        autopurge.purgeInterval autopurge.snapRetainCount dataLogDir datadir.autocreate db.autocreate forceSync fsync.warningthresholdms
        flushDelay
        preAllocSize snapCount commitLogCount snapSizeLimitInKb txnLogSizeLimitInKb snapshotSizeFactor snapshot.compression.method
        snapshot.trust.empty
        forceSnapshotSync serializeLastProcessedZxid.enabled digest.enabled closeSessionTxn.enabled
        admin.commandURL admin.enableServer admin.httpVersion admin.idleTimeout admin.portUnification
        admin.rateLimiterIntervalInMS admin.restore.enabled admin.serverAddress admin.serverPort admin.snapshot.enabled
        metricsProvider.className metricsProvider.exportJvmInfo metricsProvider.httpHost metricsProvider.httpPort
        metricsProvider.maxQueueSize
        metricsProvider.numWorkerThreads metricsProvider.workerShutdownTimeoutMs audit.enable audit.impl.class
        serverCnxnFactory clientPortListenBacklog maxCnxns tcpKeepAlive clientTcpKeepAlive electionPortBindRetry maxResponseCacheSize
        maxGetChildrenResponseCacheSize globalOutstandingLimit largeRequestMaxBytes largeRequestThreshold jute.maxbuffer.extrasize
        intBufferStartingSizeBytes
        observerMasterPort observerMaster.sizeLimit observer.election.DelayMs observer.reconnectDelayMs observer.syncEnabled syncEnabled
        follower.skipLearnerRequestToNextProcessor forward_learner_requests_to_commit_processor_disabled
        fastleader.maxNotificationInterval fastleader.minNotificationInterval maxTimeToWaitForEpoch leader.maxTimeToWaitForEpoch
        maxConcurrentDiffSyncs leader.maxConcurrentDiffSyncs maxConcurrentSnapSyncs leader.maxConcurrentSnapSyncs leader.ackLoggingFrequency
        leader.closeSocketAsync learner.closeSocketAsync learner.asyncSending leaderConnectDelayDuringRetryMs
        multiAddress.enabled multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs
        watchManagerName watcherCleanIntervalInSeconds watcherCleanThreadsNum watcherCleanThreshold maxInProcessingDeadWatchers
        bitHashCacheSize
        connectionMaxTokens connectionTokenFillTime connectionTokenFillCount connectionFreezeTime connectionDropIncrease
        connectionDropDecrease
        connectionDecreaseRatio connection_throttle_tokens connection_throttle_fill_time connection_throttle_fill_count
        connection_throttle_freeze_time
        connection_throttle_drop_increase connection_throttle_drop_decrease connection_throttle_decrease_ratio
        connection_throttle_weight_enabled
        connection_throttle_global_session_weight connection_throttle_local_session_weight connection_throttle_renew_session_weight
        requestThrottleLimit requestThrottleStallTime requestThrottleDropStale requestStaleLatencyCheck requestStaleConnectionCheck
        request_throttle_max_requests request_throttle_stall_time request_throttle_drop_stale request_stale_latency_check
        request_stale_connection_check
        request_throttler.shutdownTimeout throttledOpWaitTime throttled_op_wait_time maxWriteQueuePollTime maxBatchSize
        commitProcessor.maxCommitBatchSize commitProcessor.maxReadBatchSize commitProcessor.numWorkerThreads commitProcessor.shutdownTimeout
        nio.directBufferBytes nio.numSelectorThreads nio.numWorkerThreads nio.sessionlessCnxnTimeout nio.shutdownTimeout
        advancedFlowControlEnabled netty.advancedFlowControl.enabled outstandingHandshake.limit netty.server.outstandingHandshake.limit
        messageTracker.BufferSize messageTracker.Enabled pathStats.enabled pathStats.slotCapacity pathStats.slotDuration pathStats.maxDepth
        pathStats.sampleRate pathStats.initialDelay pathStats.delay pathStats.topPathMax
        emulate353TTLNodes enableEagerACLCheck skipACL DigestAuthenticationProvider.enabled
        DigestAuthenticationProvider.digestAlg
        IPAuthenticationProvider.usexforwardedfor log.dir log.file log.threshold log.maxfilesize log.maxbackupindex root.logger
        console.threshold
        tracelog.dir tracelog.file auditlog.file auditlog.threshold jmx.log4j.disable jmx.log4j.mbean
        """
    );

    private static readonly string[] s_encryption = Names(
        """
        sslQuorumReloadCertFiles portUnification client.portUnification client.certReload
        fips-mode admin.forceHttps admin.needClientAuth
        netty.server.earlyDropSecureConnectionHandshakes
        """
    );

    private static readonly string[] s_login = Names(
        """
        authProvider enforce.auth.enabled enforce.auth.schemes sessionRequireClientSASLAuth allowSaslFailedClients requireKerberosConfig
        letAnySaslUserDoX
        superUser X509AuthenticationProvider.superUser SASLAuthenticationProvider.superPassword ensembleAuthName sasl.serverconfig
        security.auth_to_local
        kerberos.canonicalizeHostNames kerberos.minReLoginTimeMs kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal
        quorum.auth.enableSasl quorum.auth.learnerRequireSasl quorum.auth.serverRequireSasl quorum.auth.learner.loginContext
        quorum.auth.server.loginContext quorum.auth.kerberos.servicePrincipal
        """
    );

    /// <summary>All names, for suggesting corrections of typos.</summary>
    public static IEnumerable<string> All => s_ignored.Concat(s_encryption).Concat(s_login);

    public static ZooKeeperSetting Find(string name)
    {
        string plain = WithoutPrefix(name);
        string letters = SettingValues.Normalize(plain);
        bool IsAmong(string[] names) => names.Any(n => SettingValues.Normalize(n) == letters);
        return letters is "sslcrl" or "sslocsp" or "sslquorumcrl" or "sslquorumocsp" ? ZooKeeperSetting.Revocation
            : letters is "auditenable" ? ZooKeeperSetting.Audit
            : IsAmong(s_ignored) ? ZooKeeperSetting.Ignored
            : IsAmong(s_encryption) || Ssl().IsMatch(plain) ? ZooKeeperSetting.Encryption
            : IsAmong(s_login) || Provider().IsMatch(plain) ? ZooKeeperSetting.Login
            : ZooKeeperSetting.Unknown;
    }

    /// <summary>Returns advice if the setting has an equivalent in Quorate; otherwise null.</summary>
    public static string? FindReplacement(string name)
    {
        string plain = WithoutPrefix(name);
        return SettingValues.Normalize(plain) switch
        {
            "clientport" or "clientportaddress" => "write zookeeper=HOST:PORT, with the address and the port that clients connect to",
            "secureclientportaddress" => "write secureClientPort=HOST:PORT, with the address and the port that clients connect to",
            _ when Server().IsMatch(plain) =>
                "write all servers as members=1=HOST:PORT,2=HOST:PORT,... with one port each, and id=N for this server",
            _ when Group().IsMatch(plain) => "write quorums=zones:1=a,2=a,3=b or quorums=weights:1=2,2=1,3=1",
            _ => null,
        };
    }

    /// <summary>Returns the setting of Quorate that an ignored key would reach through zoo.cfg, or null.</summary>
    public static string? FindCounterpart(string name) =>
        SettingValues.Normalize(WithoutPrefix(name)) switch
        {
            "datalogdir" => "data",
            "dynamicconfigfile" => "members",
            "quorumlistenonallips" => "peer",
            "reconfigenabled" => "allowReconfig",
            "readonlymodeenabled" => "readOnlyMode",
            "skipacl" => "checkAcls",
            "adminenableserver" or "adminserveraddress" or "adminserverport" => "adminServer",
            "admincommandurl" => "adminServerPath",
            "metricsproviderclassname" or "metricsproviderhttphost" or "metricsproviderhttpport" => "prometheus",
            "enforceauthenabled" or "enforceauthschemes" or "sessionrequireclientsaslauth" => "requiredAuthSchemes",
            "allowsaslfailedclients" => "saslAllowFailed",
            "saslserverconfig" => "jaasSection",
            "securityauthtolocal" => "kerberosNameRules",
            "kerberosremovehostfromprincipal" => "kerberosRemoveHost",
            "kerberosremoverealmfromprincipal" => "kerberosRemoveRealm",
            "superuser" => "saslSuperUsers",
            "saslauthenticationprovidersuperpassword" => "saslSuperPassword",
            "x509authenticationprovidersuperuser" => "x509SuperUser",
            "digestauthenticationproviderdigestalg" => "digestAlgorithm",
            "clientportunification" => "tlsOnClientPort",
            "sslprotocol" or "sslenabledprotocols" => "tlsProtocols",
            "sslciphersuites" => "tlsCipherSuites",
            "sslclienthostnameverification" => "tlsVerifyClientHosts",
            "sslquorumprotocol" or "sslquorumenabledprotocols" => "tlsMembersProtocols",
            "sslquorumciphersuites" => "tlsMembersCipherSuites",
            "sslquorumclientauth" => "tlsMembersClientAuth",
            "sslquorumhostnameverification" or "sslquorumclienthostnameverification" => "tlsMembersVerifyHosts",
            "sslquorumkeystorelocation" => "tlsMembersCertificate",
            "sslquorumkeystorepassword" => "tlsMembersPassword",
            "sslquorumtruststorelocation" => "tlsMembers",
            "sslquorumtruststorepassword" => "tlsMembersAuthorityPassword",
            _ => null,
        };

    /// <summary>Removes the prefix <c>zookeeper.</c>, which Java system properties have and zoo.cfg does not.</summary>
    public static string WithoutPrefix(string name)
    {
        const string prefix = "zookeeper";
        return
            name.Length > prefix.Length + 1
            && name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)
            && name[prefix.Length] is '.' or '_' or ':'
            ? name[(prefix.Length + 1)..]
            : name;
    }

    private static string[] Names(string names) => names.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    [GeneratedRegex(@"^ssl[._]", RegexOptions.IgnoreCase)]
    private static partial Regex Ssl();

    [GeneratedRegex(@"^authProvider[._]\w+$", RegexOptions.IgnoreCase)]
    private static partial Regex Provider();

    [GeneratedRegex(@"^server[._][0-9]+$", RegexOptions.IgnoreCase)]
    private static partial Regex Server();

    [GeneratedRegex(@"^(group|weight)[._][0-9]+$", RegexOptions.IgnoreCase)]
    private static partial Regex Group();
}
