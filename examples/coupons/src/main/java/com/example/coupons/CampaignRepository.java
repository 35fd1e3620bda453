package com.example.coupons;

import org.springframework.data.repository.CrudRepository;

interface CampaignRepository extends CrudRepository<Campaign, Long> {}
